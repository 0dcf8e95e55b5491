import { connect } from '@quorate/client';
import { type Cluster, findEtcd, freePorts, TestCertificate } from '@quorate/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import { endpointsOf, LiveMove, open } from '../support/live-move.ts';
import { testMoves } from './cases.ts';

describe.skipIf(findEtcd() === null)('a live move from our reference', () => {
  testMoves(() => undefined);

  test("calls reach an etcd with TLS, and never with the rights of the member's certificate", async () => {
    await using move = await LiveMove.start(1);
    const { auth } = open(endpointsOf(move.etcd));
    await auth.addUser('root', 'secret');
    await auth.grantRole('root', 'root');
    await auth.enable();
    move.user = 'root:secret';
    await move.restore();
    const authority = TestCertificate.authority(move.etcd.folder, 'authority');
    const { certFile, keyFile, cert, key } = authority.issue('root');
    const addTls = async (cluster: Cluster) => {
      const member = cluster.members[0]!;
      const url = `https://127.0.0.1:${(await freePorts(1))[0]}`;
      await member.end('SIGKILL');
      cluster.restart(member, [
        `--listen-client-urls=${url},http://${member.directEndpoint}`,
        `--advertise-client-urls=${url}`,
        `--cert-file=${certFile}`,
        `--key-file=${keyFile}`,
        `--trusted-ca-file=${authority.certFile}`,
        '--client-cert-auth',
      ]);
      return url;
    };
    const [etcd, quorate] = [await addTls(move.etcd), await addTls(move.quorate)];
    move.from = [etcd];
    await move.follow(
      `--from-cacert=${authority.certFile}`,
      `--from-cert=${certFile}`,
      `--from-key=${keyFile}`,
    );

    await open(endpointsOf(move.quorate), move.user).kv.put('key', 'v');
    await expect(open(endpointsOf(move.quorate)).kv.get('key')).rejects.toMatchObject({ code: 'USER_EMPTY' });
    const holder = connect({
      endpoints: [quorate, etcd],
      tls: { ca: authority.cert, cert, key },
      callTimeoutMs: 30_000,
    });
    onTestFinished(() => holder.close());
    for (let count = 0; count < 4; count++) await holder.kv.put('key', 'v');
  });
});
