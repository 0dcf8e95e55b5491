/** A connection thread's TLS credentials. Only the main thread reads the files, so all threads agree. */
import type { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { CredentialSource, CredentialsCopy, Role } from '../tls/credentials.ts';

export class MirroredCredentials implements CredentialSource {
  #copy: CredentialsCopy;
  #contexts: Partial<Record<Role, SecureContext>> = {};
  #onChange: (() => void) | null = null;

  constructor(copy: CredentialsCopy) {
    this.#copy = copy;
  }

  replace(copy: CredentialsCopy): void {
    this.#copy = copy;
    this.#contexts = {};
    this.#onChange?.();
  }

  get trusted(): readonly X509Certificate[] {
    return this.#copy.trusted;
  }

  isRevoked(serial: string): boolean {
    return this.#copy.revoked.has(serial);
  }

  context(role: Role): SecureContext {
    this.#contexts[role] ??= createSecureContext(this.#copy.contexts[role]);
    return this.#contexts[role];
  }

  copy(): CredentialsCopy {
    return this.#copy;
  }

  watch(onChange: () => void): void {
    this.#onChange = onChange;
  }

  /** The main thread sends what it reads. */
  async reload(): Promise<void> {}

  close(): void {
    this.#onChange = null;
  }

  /** The main thread reports expiry and reloads. */
  collect(): void {}
}
