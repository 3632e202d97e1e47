/** {@code bin/etcdutl}: snapshots and data directories, without a running member. */
module io.quorate.etcdutl {
    requires io.quorate.cli;
    requires io.quorate.engine.formats;
    requires io.quorate.engine.server;
}
