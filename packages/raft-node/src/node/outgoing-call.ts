/**
 * One gRPC stream to another node, on a connection of its own. The receiver answers with an empty message
 * each second, its *pulse*. Without that, a cut cable would go unnoticed for as long as TCP keeps retrying.
 */
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, type SecureContext } from 'node:tls';
import { type ClientCall, GrpcClient, Status } from '@quorate/grpc-server';
import { parseAddress } from './address.ts';

export const PULSE_MS = 1_000;
/** Pulses are counted instead of timed, so that a pause of this process does not count against the other. */
const MAX_MISSED_PULSES = 5;

export class OutgoingCall {
  /** Resolves with null if the receiver has ended the call successfully, and otherwise with the failure. */
  readonly ended: Promise<Error | null>;
  wasAnswered = false;
  readonly #client: GrpcClient;
  readonly #call: ClientCall;
  #missedPulses = 0;
  #onRoom: () => void = () => {};

  constructor(address: string, path: string, secureContext: SecureContext | null) {
    const { promise, resolve } = Promise.withResolvers<Error | null>();
    this.ended = promise;
    const scheme = secureContext === null ? 'http' : 'https';
    this.#client = new GrpcClient(dial(address, secureContext), {
      scheme,
      authority: address,
      maxMessageBytes: 64,
    });
    const watchdog = setInterval(() => {
      if (++this.#missedPulses > MAX_MISSED_PULSES) this.#client.destroy(new Error('it does not answer'));
    }, PULSE_MS);
    this.#call = this.#client.call(path, [], {
      onMessage: (): void => {
        this.wasAnswered = true;
        this.#missedPulses = 0;
      },
      onRoom: () => this.#onRoom(),
      onEnd: (status: Status, message: string): void => {
        clearInterval(watchdog);
        resolve(status === Status.OK ? null : new Error(message));
        this.destroy();
        this.#onRoom();
      },
    });
  }

  get isOpen(): boolean {
    return !this.#client.closed;
  }

  get unsentBytes(): number {
    return this.#call.unsentBytes;
  }

  write(parts: readonly Uint8Array[]): void {
    this.#call.writeParts(parts);
  }

  /** Waits until at most `maxBytes` are unsent, or the call has ended. */
  async drain(maxBytes: number): Promise<void> {
    while (this.isOpen && this.unsentBytes > maxBytes) {
      await new Promise<void>((resolve) => {
        this.#onRoom = resolve;
      });
    }
  }

  end(): void {
    this.#call.end();
  }

  destroy(): void {
    this.#client.destroy(new Error('this side has closed the connection'));
  }
}

function dial(address: string, secureContext: SecureContext | null): Socket {
  const { host, port } = parseAddress(address);
  if (secureContext === null) return connect({ host, port, noDelay: true });
  const name = isIP(host) === 0 ? { servername: host } : {};
  const options = { host, port, ...name, secureContext, rejectUnauthorized: true, ALPNProtocols: ['h2'] };
  return connectTls(options).setNoDelay(true);
}
