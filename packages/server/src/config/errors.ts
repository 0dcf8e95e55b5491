import { redactUrls } from '../logging/redact.ts';

/** The configuration parses but is invalid or unsupported: exit status 1. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';

  /** @param message may quote a value; the passwords of URLs in it are hidden */
  constructor(message: string, options?: ErrorOptions) {
    super(redactUrls(message), options);
  }
}
