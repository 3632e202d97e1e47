/**
 * JetBrains Xodus 2.0.1 and the Kotlin runtime, relocated so that they do not collide with an
 * application's copies. The README lists the patches.
 */
module io.quorate.xodus {
    requires java.management;
    requires jdk.management;
    requires jdk.unsupported;
    requires org.slf4j;

    exports quorate.shaded.jetbrains.exodus;
    exports quorate.shaded.jetbrains.exodus.bindings;
    exports quorate.shaded.jetbrains.exodus.core.execution;
    exports quorate.shaded.jetbrains.exodus.crypto;
    exports quorate.shaded.jetbrains.exodus.env;
    exports quorate.shaded.jetbrains.exodus.gc;
    exports quorate.shaded.jetbrains.exodus.io;
    exports quorate.shaded.jetbrains.exodus.log;
    exports quorate.shaded.jetbrains.exodus.tree;
    exports quorate.shaded.jetbrains.exodus.tree.btree;

    uses quorate.shaded.jetbrains.exodus.io.DataReaderWriterProvider;
}
