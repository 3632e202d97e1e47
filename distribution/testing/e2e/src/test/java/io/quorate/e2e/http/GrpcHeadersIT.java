package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Compares the raw headers and trailers of gRPC responses, which client libraries hide, with
 * etcd's.
 */
@Tag("ci")
class GrpcHeadersIT {
    /** Prints one line per call: each header block, and whether it ends the stream. */
    private static final String CLIENT =
            """
            const session = require('http2').connect(process.argv[1]);
            const key = '0a016b';
            const calls = [
              ['etcdserverpb.KV/Put', key],
              ['etcdserverpb.KV/Range', key],
              ['etcdserverpb.KV/Range', ''],
              ['etcdserverpb.KV/Range', '', {'content-type': 'application/grpc+proto'}],
              ['etcdserverpb.KV/Range', key, {'content-type': 'application/grpc+proto'}],
              ['etcdserverpb.KV/Range', key, {'grpc-accept-encoding': 'gzip', 'grpc-timeout': '60S', hasleader: 'true'}],
              ['etcdserverpb.KV/RangeStream', key],
              ['etcdserverpb.KV/Txn', ''],
              ['etcdserverpb.KV/Missing', ''],
              ['etcdserverpb.Missing/Range', ''],
              ['etcdserverpb.Lease/LeaseKeepAlive', '0801'],
              ['etcdserverpb.Lease/LeaseKeepAlive', null],
              ['etcdserverpb.Lease/LeaseRevoke', '0801'],
              ['etcdserverpb.Watch/Watch', '0a03' + key],
              ['etcdserverpb.Cluster/MemberList', ''],
              ['etcdserverpb.Maintenance/Snapshot', ''],
              ['etcdserverpb.Auth/Authenticate', key],
              ['v3lockpb.Lock/Lock', '0a016c'],
              ['v3electionpb.Election/Leader', key],
              ['v3electionpb.Election/Campaign', key],
              ['grpc.health.v1.Health/Check', ''],
            ];
            (async () => {
              for (const [method, hex, headers] of calls) {
                const stream = session.request(
                    {':method': 'POST', ':path': '/' + method, 'content-type': 'application/grpc', te: 'trailers', ...headers});
                const blocks = [];
                const record = (_, flags, fields) => blocks.push({fields, last: flags & 1});
                stream.on('response', record).on('trailers', record).on('data', () => method.endsWith('Watch') && stream.destroy());
                stream.end(hex === null ? '' : Buffer.from((hex.length / 2).toString(16).padStart(10, '0') + hex, 'hex'));
                await new Promise(done => stream.on('close', done));
                console.log(method, JSON.stringify(blocks));
              }
              session.destroy();
            })();
            """;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void headersAndTrailersMatchEtcd() {
        List<String> expected = responses(members.start("etcd", Binaries.etcd37()));
        List<String> actual = responses(members.start("quorate", Binaries.quorate()));
        assertTrue(expected.getFirst().contains("\"grpc-message\",\"\""), expected::toString);
        assertAll(
                IntStream.range(0, expected.size())
                        .mapToObj(i -> () -> assertEquals(expected.get(i), actual.get(i))));
    }

    private static List<String> responses(Member member) {
        return Exec.run(
                        List.of("node", "-e", CLIENT, "http://127.0.0.1:" + member.clientPort()),
                        Map.of(),
                        "")
                .output()
                .lines()
                .toList();
    }
}
