/** What the log and `quorate config print` never show. */

export const REDACTED = '[redacted]';

/** Whether a log field or flag of this name holds a secret or a stored value. */
export function isSecretName(name: string): boolean {
  return /password|secret|^(value|token|authorization|discovery-token)$/i.test(name);
}

/** Hides the user and password of every URL in `text`, and of an address without a scheme at its start. */
export function redactUrls(text: string): string {
  return text.replace(/:\/\/[^\s/]*@/g, `://${REDACTED}@`).replace(/^[^\s/:]*:[^\s/]*@/, `${REDACTED}@`);
}
