package io.quorate.etcdctl.printer;

import com.google.protobuf.Message;

import io.quorate.api.proto.MemberListResponse;
import io.quorate.cli.terminal.Table;
import io.quorate.cli.terminal.Terminal;

import java.util.List;

/** Implements {@code -w table}, which supports only member lists and endpoint results. */
final class TablePrinter extends Printer {
    TablePrinter(Terminal terminal) {
        super(terminal);
    }

    @Override
    void printDefault(Message response) {
        throw unsupported("table");
    }

    private void table(List<String> headings, List<List<String>> rows) {
        terminal.print(new Table(headings, rows).render());
    }

    @Override
    public void memberList(MemberListResponse response) {
        table(TableRows.MEMBER_HEADINGS, TableRows.members(response));
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        table(TableRows.HEALTH_HEADINGS, TableRows.health(endpoints));
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        table(TableRows.STATUS_HEADINGS, TableRows.statuses(endpoints));
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        table(TableRows.HASH_HEADINGS, TableRows.hashes(endpoints));
    }
}
