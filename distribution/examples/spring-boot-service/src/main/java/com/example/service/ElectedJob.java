package com.example.service;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.election.LeaderKey;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

import java.time.Duration;

/** A job that one instance runs each second. It publishes that instance's name as a setting. */
@Component
class ElectedJob extends BackgroundTask {
    private static final long TTL_SECONDS = 5;

    private final Client client;
    private final ByteString instance;

    ElectedJob(Client client, @Value("${member.name:default}") String instance) {
        this.client = client;
        this.instance = Keys.of(instance);
    }

    @Override
    void run() throws InterruptedException {
        long lease = client.leases().grant(TTL_SECONDS).getID();
        try (var _ = client.leases().keepAlive(lease)) {
            LeaderKey leader =
                    client.elections().campaign(Keys.of("job"), lease, instance).getLeader();
            while (publishIfLeader(leader)) Thread.sleep(Duration.ofSeconds(1));
        }
    }

    /** The comparison fences an instance whose lease has expired, for example during a pause. */
    private boolean publishIfLeader(LeaderKey leader) {
        var isLeader =
                Compare.newBuilder()
                        .setKey(leader.getKey())
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(leader.getRev());
        var put =
                PutRequest.newBuilder()
                        .setKey(Keys.of(SharedSettings.PREFIX + "job-runner"))
                        .setValue(instance);
        var txn =
                TxnRequest.newBuilder()
                        .addCompare(isLeader)
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put));
        return client.kv().txn(txn.build()).getSucceeded();
    }
}
