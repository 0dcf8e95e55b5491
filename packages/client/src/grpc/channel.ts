/** The transport for Node: gRPC over HTTP/2, carried by grpc-js. */
import { asClientError, connectionFailed, localError } from '../errors.ts';
import type { Settings } from '../options.ts';
import type {
  CallHead,
  Cancellable,
  Channel,
  ChannelState,
  ChannelStream,
  Method,
  StreamListener,
  Transport,
  UnaryListener,
} from '../transport.ts';
import { ChannelCall } from './channel-call.ts';
import { GrpcConnection } from './connection.ts';

/** Node takes some thousand unsent requests for a flood, and destroys the connection with all its calls. */
const STREAMS_PER_TURN = 128;

export const grpcTransport: Transport = (...args) => new GrpcChannel(...args);

class GrpcChannel implements Channel {
  private readonly endpoint: string;
  private readonly connection: GrpcConnection;
  /** The calls to send at the end of this turn, oldest first. */
  private waiting: ChannelCall[] = [];
  private isClosed = false;

  constructor(endpoint: string, settings: Settings, onStateChange: () => void) {
    this.endpoint = endpoint;
    this.connection = new GrpcConnection(endpoint, settings, onStateChange);
  }

  get state(): ChannelState {
    return this.connection.state;
  }

  get failure(): string {
    return this.connection.failure;
  }

  connect(): void {
    this.connection.connect();
  }

  unary(method: Method, request: Uint8Array, head: CallHead, listener: UnaryListener): Cancellable {
    const call = new ChannelCall(method, request, head, listener);
    this.enqueue(call);
    return call;
  }

  stream(method: Method, head: CallHead, listener: StreamListener): ChannelStream {
    return this.connection.stream(method, head, listener);
  }

  close(): void {
    this.isClosed = true;
    this.connection.close();
  }

  private enqueue(call: ChannelCall): void {
    if (this.waiting.push(call) === 1) setImmediate(this.flush);
  }

  private readonly flush = (): void => {
    const calls = this.waiting;
    this.waiting = [];
    for (const call of calls.splice(STREAMS_PER_TURN)) this.enqueue(call);
    for (const call of calls) if (!call.isOver) this.sendAlone(call);
  };

  private sendAlone(call: ChannelCall): void {
    if (this.isClosed) {
      call.onError(connectionFailed([{ endpoint: this.endpoint, reason: 'no longer an endpoint' }]));
      return;
    }
    try {
      call.carrier = this.connection.unary(call.method, call.request, call.head, call);
    } catch (error) {
      // grpc-js refuses a token with characters that no header can have.
      call.onError(localError('INVALID_ARGUMENT', asClientError(error).message, error));
    }
  }
}
