/** The environment of a running command: global flags, standard streams, clients and output. */
import { type Client, type ConnectOptions, type Credentials, connectWith } from '@quorate/client/core';
import type { FlagValues } from './args/flags.ts';
import { readCredentials } from './connection/credentials.ts';
import { readTlsFiles, withCertFile } from './connection/tls-files.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from './exit.ts';
import type { Io } from './io/io.ts';
import { checkFormat, type Report, render } from './output/report.ts';

export class Context {
  readonly io: Io;
  readonly globals: FlagValues;
  readonly #clients: Client[] = [];
  #endpointList: string[] | undefined;
  /** Told of each endpoint that a `quickClient` fails to connect to, while its calls go on trying. */
  onDialFailure = (_endpoint: string): void => {};
  /** Shared by all clients of the command, so that it prompts only once. */
  #credentials: Promise<Credentials | undefined> | undefined;
  #hasWarnedOfExpiry = false;

  constructor(io: Io, globals: FlagValues) {
    this.io = io;
    this.globals = globals;
  }

  get hex(): boolean {
    return this.globals.bool('hex');
  }

  /** `--command-timeout`: the time limit of one call. */
  get timeoutMs(): number {
    return this.globals.durationMs('command-timeout');
  }

  /** `--endpoints`, or what DNS says with `--discovery-srv`. */
  async endpoints(): Promise<string[]> {
    if (this.#endpointList) return this.#endpointList;
    const domain = this.globals.string('discovery-srv');
    const folder = this.io.env.QUORATE_DIR;
    // Whatever listens at the default address is not the member that was meant.
    if (folder && domain === '' && !this.globals.has('endpoints'))
      throw new CommandError(
        ExitCode.ERROR,
        `QUORATE_DIR names ${folder}, which holds no member: check the path and the mount, or give --endpoints`,
      );
    if (domain === '') this.#endpointList = this.globals.list('endpoints').map((endpoint) => endpoint.trim());
    else {
      const { discover } = await import('./connection/discovery.ts');
      this.#endpointList = await discover(domain, {
        serviceName: this.globals.string('discovery-srv-name'),
        acceptInsecure: this.globals.bool('insecure-discovery'),
      });
    }
    if (this.#endpointList.length === 0)
      throw new CommandError(ExitCode.BAD_CONNECTION, 'no endpoints provided');
    return this.#endpointList;
  }

  /**
   * A client that is closed when the command ends. The client for all endpoints is returned logged in. One
   * for the given `endpoints` logs in on its first call, so that the command can report failures per
   * endpoint.
   */
  async client(endpoints?: readonly string[]): Promise<Client> {
    checkFormat(this.globals.string('write-out'));
    const options = await this.connectOptions(endpoints ?? (await this.endpoints()));
    return this.connect(options, { login: endpoints === undefined });
  }

  /** Like `client()`, for a command that opens no stream. It starts sooner, because it needs no grpc-js. */
  async quickClient(): Promise<Client> {
    checkFormat(this.globals.string('write-out'));
    const endpoints = await this.endpoints();
    const options = await this.connectOptions(endpoints);
    return this.connect(options, { login: true, quick: !this.#needsGrpcJs(options, endpoints) });
  }

  /**
   * Only grpc-js goes through proxies, takes TLS settings from its own variables, and limits what it
   * receives.
   */
  #needsGrpcJs({ tls }: ConnectOptions, endpoints: readonly string[]): boolean {
    const { env } = this.io;
    const isSecure = tls !== undefined || endpoints.some((endpoint) => /^(https|unixs):/i.test(endpoint));
    return (
      this.globals.has('max-recv-bytes') ||
      Boolean(env.grpc_proxy || env.https_proxy) ||
      (isSecure && Boolean(env.GRPC_SSL_CIPHER_SUITES || (env.GRPC_DEFAULT_SSL_ROOTS_FILE_PATH && !tls?.ca)))
    );
  }

  /** Like `client`, but takes only timeouts and sizes from the global flags. */
  async connect(
    options: ConnectOptions,
    { login, quick = false }: { login: boolean; quick?: boolean },
  ): Promise<Client> {
    const limits = this.#limits();
    const connect = quick
      ? connectWith.bind(
          null,
          (await import('./connection/quick-transport.ts')).reportingTransport(this.onDialFailure),
        )
      : (await import('@quorate/client')).connect;
    try {
      const client = connect({ ...limits, ...options });
      this.#clients.push(client);
      if (login) await client.auth.login();
      return client;
    } catch (error) {
      throw new CommandError(ExitCode.BAD_CONNECTION, callErrorText(error), { cause: error });
    }
  }

  /** Prints one answer in the format that `--write-out` names. */
  print(report: Report): void {
    const format = { hex: this.hex };
    render(report, this.globals.string('write-out'), format, (piece) => this.io.stdout(piece));
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  /** What the global flags say about TLS and credentials. */
  async connectOptions(endpoints: readonly string[]): Promise<ConnectOptions> {
    const { globals } = this;
    for (const name of ['cert', 'key', 'cacert'])
      if (globals.has(name) && globals.string(name) === '')
        throw badArgs(`empty string is passed to --${name} option`);
    const { cert, key, ca, isExpired } = readTlsFiles({
      cert: globals.string('cert'),
      key: globals.string('key'),
      cacert: globals.string('cacert'),
    });
    // A server that refuses it only closes the connection, which says nothing of the cause.
    if (isExpired && !this.#hasWarnedOfExpiry) {
      this.#hasWarnedOfExpiry = true;
      this.io.stderr(`Warning: the certificate in ${globals.string('cert')} has expired\n`);
    }
    const insecureSkipVerify = globals.bool('insecure-skip-tls-verify');
    // DNS answers can be forged, so secure discovery checks certificates against the domain that was asked
    // for.
    const serverName = globals.bool('insecure-discovery') ? '' : globals.string('discovery-srv');
    // As in etcdctl, any TLS setting turns TLS on.
    const secure =
      cert !== undefined ||
      ca !== undefined ||
      serverName !== '' ||
      insecureSkipVerify ||
      !globals.bool('insecure-transport');
    this.#credentials ??= this.#readCredentials();
    const auth = await this.#credentials;
    return withCertFile(this.io, {
      endpoints,
      ...(secure && {
        tls: {
          ...(cert && { cert }),
          ...(key && { key }),
          ...(ca && { ca }),
          ...(serverName !== '' && { serverName }),
          insecureSkipVerify,
        },
      }),
      ...(auth && { auth }),
    });
  }

  #limits(): Partial<ConnectOptions> {
    const { globals } = this;
    const maxSendBytes = Number(globals.int('max-request-bytes'));
    const maxReceiveBytes = Number(globals.int('max-recv-bytes'));
    return {
      callTimeoutMs: this.timeoutMs,
      connectTimeoutMs: globals.durationMs('dial-timeout'),
      keepaliveTimeMs: globals.durationMs('keepalive-time'),
      keepaliveTimeoutMs: globals.durationMs('keepalive-timeout'),
      ...(maxSendBytes > 0 && { maxSendBytes }),
      ...(maxReceiveBytes > 0 && { maxReceiveBytes }),
    };
  }

  async #readCredentials(): Promise<Credentials | undefined> {
    const token = this.globals.string('auth-jwt-token');
    if (token !== '') return { token };
    return readCredentials(
      this.io,
      this.globals.string('user'),
      this.globals.string('password'),
      'Password: ',
    );
  }
}
