// Each release of the service appends to this list. An entry never changes once it has been released.
export const MIGRATIONS: readonly string[] = [
  'create table if not exists notes (text)',
  'alter table notes add column done default 0',
];
