/**
 * JetBrains Xodus 2.0.1 as a single module. Its published jars have split packages, so they cannot
 * be used on the module path. One method is patched; see the README.
 */
module io.quorate.xodus {
    requires java.management;
    requires jdk.management;
    requires jdk.unsupported;
    requires kotlin.stdlib;
    requires org.slf4j;

    exports jetbrains.exodus;
    exports jetbrains.exodus.bindings;
    exports jetbrains.exodus.env;
    exports jetbrains.exodus.io;
    exports jetbrains.exodus.log;
    exports jetbrains.exodus.tree;
    exports jetbrains.exodus.tree.btree;

    uses jetbrains.exodus.io.DataReaderWriterProvider;
}
