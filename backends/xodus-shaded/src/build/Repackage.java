import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.GeneratorAdapter;
import org.objectweb.asm.commons.Method;
import org.objectweb.asm.commons.Remapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Relocates and patches the classes of Xodus and its libraries. The module's README gives the
 * reasons. Idempotent.
 *
 * <p>The Shade Plugin does not fit, because it runs after the compiler, which needs the relocated
 * classes for this module's descriptor.
 */
final class Repackage {
    private static final String PREFIX = "quorate.shaded.";

    private static final Pattern RELOCATED_CLASSES =
            Pattern.compile("(jetbrains/exodus|kotlin|mu)/");

    /** System properties, JMX domains, and the class that Kotlin loads by name. */
    private static final Pattern RELOCATED_STRINGS =
            Pattern.compile("(exodus|jetbrains\\.exodus|kotlin\\.reflect\\.jvm)\\.");

    private static final Set<String> KEPT_STRINGS =
            Set.of(
                    // The name of a store in existing data directories.
                    "exodus.gc.up",
                    // The labels of a switch, which is compiled to their hash codes.
                    "jetbrains.exodus.io.FileDataReaderWriterProvider",
                    "jetbrains.exodus.io.MemoryDataReaderWriterProvider",
                    "jetbrains.exodus.io.WatchingFileDataReaderWriterProvider");

    /** Methods that are made to return a new object, constructed from their arguments. */
    private static final Set<String> PATCHED_METHODS =
            Set.of(
                    "jetbrains/exodus/tree/ExpiredLoggableCollection.getEMPTY",
                    "jetbrains/exodus/core/execution/ThreadJobProcessorPool.getOrCreateJobProcessor");

    private Repackage() {}

    /** Takes the output directory, and then the jars. */
    public static void main(String[] arguments) throws IOException {
        Path output = Files.createDirectories(Path.of(arguments[0]));
        Set<Path> expected = new HashSet<>(Set.of(output.resolve("module-info.class")));
        for (String jar : Arrays.asList(arguments).subList(1, arguments.length)) {
            try (ZipFile zip = new ZipFile(jar)) {
                for (ZipEntry entry : zip.stream().filter(Repackage::isClass).toList()) {
                    Path file = output.resolve(new Relocator().map(entry.getName()));
                    writeIfChanged(file, transform(zip.getInputStream(entry).readAllBytes()));
                    expected.add(file);
                }
            }
        }
        deleteOtherFiles(output, expected);
    }

    private static boolean isClass(ZipEntry entry) {
        return entry.getName().endsWith(".class") && !entry.getName().startsWith("META-INF/");
    }

    private static byte[] transform(byte[] original) {
        var reader = new ClassReader(original);
        var writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        var relocator = new ClassRemapper(writer, new Relocator());
        reader.accept(new Patcher(reader.getClassName(), relocator), 0);
        return writer.toByteArray();
    }

    /** A newer file would make Maven rebuild the dependent modules. */
    private static void writeIfChanged(Path file, byte[] content) throws IOException {
        if (Files.exists(file) && Arrays.equals(Files.readAllBytes(file), content)) return;
        Files.createDirectories(file.getParent());
        Files.write(file, content);
    }

    /** Deletes what a build of another version has left. */
    private static void deleteOtherFiles(Path directory, Set<Path> expected) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (!expected.contains(file)) Files.delete(file);
            }
        }
    }

    private static final class Relocator extends Remapper {
        Relocator() {
            super(Opcodes.ASM9);
        }

        @Override
        public String map(String name) {
            boolean relocated = RELOCATED_CLASSES.matcher(name).lookingAt();
            return relocated ? PREFIX.replace('.', '/') + name : name;
        }

        @Override
        public Object mapValue(Object value) {
            if (!(value instanceof String text)) return super.mapValue(value);
            boolean relocated =
                    RELOCATED_STRINGS.matcher(text).lookingAt() && !KEPT_STRINGS.contains(text);
            return relocated ? PREFIX + text : text;
        }
    }

    private static final class Patcher extends ClassVisitor {
        private final String className;

        Patcher(String className, ClassVisitor next) {
            super(Opcodes.ASM9, next);
            this.className = className;
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, exceptions);
            if (!PATCHED_METHODS.contains(className + "." + name)) return next;
            var code = new GeneratorAdapter(next, access, name, descriptor);
            code.visitCode();
            code.newInstance(code.getReturnType());
            code.dup();
            code.loadArgs();
            code.invokeConstructor(
                    code.getReturnType(),
                    new Method("<init>", Type.VOID_TYPE, code.getArgumentTypes()));
            code.returnValue();
            code.endMethod();
            return null; // drops the original body
        }
    }
}
