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
        throw unsupportedFormatError("table");
    }

    private void printTable(List<String> headings, List<List<String>> rows) {
        terminal.print(new Table(headings, rows).render());
    }

    @Override
    public void memberList(MemberListResponse response) {
        printTable(TableRows.MEMBER_HEADINGS, TableRows.members(response));
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        printTable(TableRows.HEALTH_HEADINGS, TableRows.health(endpoints));
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        printTable(TableRows.STATUS_HEADINGS, TableRows.statuses(endpoints));
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        printTable(TableRows.HASH_HEADINGS, TableRows.hashes(endpoints));
    }
}
