// The state machine: a SQLite database in memory, whose commands are statements.
import { hash } from 'node:crypto';
import { constants, DatabaseSync } from 'node:sqlite';
import { frozen, type Position, type StateMachine } from '@quorate/raft-node';

// Every node must reach the same state, so SQL may not use chance, the clock, or what a snapshot lacks.
const UNSAFE = `random randomblob date time datetime julianday unixepoch strftime timediff current_date
  current_time current_timestamp changes total_changes last_insert_rowid`.split(/\s+/);
const { SQLITE_ATTACH, SQLITE_PRAGMA, SQLITE_SAVEPOINT, SQLITE_TRANSACTION } = constants;
const DENIED = [SQLITE_ATTACH, SQLITE_PRAGMA, SQLITE_SAVEPOINT, SQLITE_TRANSACTION];
const authorize = (action: number, _a: unknown, _b: unknown, schema: string | null): number =>
  DENIED.includes(action) || schema === 'temp' ? constants.SQLITE_DENY : constants.SQLITE_OK;

export interface Database extends StateMachine<string, object> {
  query(sql: string): object;
}

/** @param migrations the statement for each version of the schema, from 1 */
export function openDatabase(migrations: readonly string[]): Database {
  const db = new DatabaseSync(':memory:');
  for (const name of UNSAFE) {
    db.function(name, { varargs: true }, () => {
      throw new Error(`${name}() would differ between nodes: send its value instead`);
    });
  }

  // A bad statement fails on every node alike, so its error is a result. Throwing would stop the node.
  function run(sql: string, isReadOnly: boolean): object {
    db.exec(`pragma query_only = ${isReadOnly}`);
    db.setAuthorizer(authorize);
    try {
      const statement = db.prepare(sql);
      return statement.sourceSQL === sql ? { rows: statement.all() } : { error: 'send one statement' };
    } catch (error) {
      if ((error as { errstr?: string }).errstr === 'out of memory') throw error;
      return { error: (error as Error).message };
    } finally {
      db.setAuthorizer(null);
      db.exec('pragma query_only = false');
    }
  }

  // The schema's version is stored in the database, so that it is part of every snapshot.
  const schemaVersion = (): number => Number(db.prepare('pragma user_version').get()!.user_version);

  return {
    version: migrations.length,
    apply(sql: string, { version }: Position): object {
      for (let next = schemaVersion() + 1; next <= version; next++) {
        const outcome = run(migrations[next - 1]!, false);
        // A migration that the data refuses is tried before each statement, so that one can mend the data.
        if ('error' in outcome) return { ...run(sql, false), warning: `migration ${next}: ${outcome.error}` };
        db.exec(`pragma user_version = ${next}`);
      }
      return run(sql, false);
    },
    query: (sql: string) => run(sql, true),
    snapshot: () => frozen(db.serialize()),
    restore: (bytes: Uint8Array) => db.deserialize(bytes),
    // Equal databases may differ in their bytes, so the digest is taken of the rows.
    digest(): string {
      const schema = db.prepare('select type, name, sql from sqlite_schema order by name').all();
      const tables = schema.filter(({ type }) => type === 'table');
      const hashes = tables.map(({ name }) => {
        const rows = db.prepare(`select * from "${String(name).replaceAll('"', '""')}" not indexed`, {
          readBigInts: true,
        });
        return rows
          .iterate()
          .reduce((sum, row) => hash('sha256', sum + JSON.stringify(row, withBigInts)), '');
      });
      return JSON.stringify([schema, hashes]);
    },
  };
}

const withBigInts = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? `${value}n` : value);
