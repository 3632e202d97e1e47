import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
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
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Relocates and patches the classes of libraries, as a module's {@code
 * src/build/repackage.properties} specifies. It drops their resources and service files.
 * Idempotent.
 *
 * <p>The Shade Plugin does not fit, because it runs after the compiler, which needs the relocated
 * classes.
 */
final class Repackage {
    private static final String PREFIX = "quorate.shaded.";

    private final Properties rules = new Properties();

    private Repackage(Path rulesFile) throws IOException {
        try (var reader = Files.newBufferedReader(rulesFile)) {
            rules.load(reader);
        }
    }

    /** Takes the file of rules, the output directory, and then the jars. */
    public static void main(String[] arguments) throws IOException {
        List<String> jars = Arrays.asList(arguments).subList(2, arguments.length);
        new Repackage(Path.of(arguments[0])).copy(jars, Path.of(arguments[1]));
    }

    private void copy(List<String> jars, Path output) throws IOException {
        Map<String, byte[]> classes = new HashMap<>();
        for (String jar : jars) {
            try (ZipFile zip = new ZipFile(jar)) {
                for (ZipEntry entry : zip.stream().filter(this::isCopied).toList()) {
                    String name = entry.getName().replaceFirst("\\.class$", "");
                    classes.put(name, zip.getInputStream(entry).readAllBytes());
                }
            }
        }
        List<String> roots = rule("root.classes");
        Deque<String> pending = new ArrayDeque<>(classes.keySet());
        if (!roots.isEmpty()) pending.removeIf(name -> roots.stream().noneMatch(name::matches));
        var relocator = new Relocator(pending::add);
        Set<Path> expected = new HashSet<>();
        while (!pending.isEmpty()) {
            String name = pending.remove();
            byte[] original = classes.remove(name);
            if (original == null) continue;
            Path file = output.resolve(relocator.map(name) + ".class");
            writeIfChanged(file, transform(original, relocator));
            expected.add(file);
        }
        deleteOtherFiles(output.resolve(PREFIX.replace('.', '/')), expected);
    }

    /** Returns a rule, which is a list of words. */
    private List<String> rule(String name) {
        String words = rules.getProperty(name);
        return words == null ? List.of() : List.of(words.split("\\s+"));
    }

    private boolean isCopied(ZipEntry entry) {
        String name = entry.getName();
        return name.endsWith(".class") && !name.startsWith("META-INF/") && !isOmitted(name);
    }

    private boolean isOmitted(String className) {
        return rule("omitted.classes").stream()
                .anyMatch(prefix -> className.matches(prefix + ".*"));
    }

    private byte[] transform(byte[] original, Relocator relocator) {
        var reader = new ClassReader(original);
        var writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        reader.accept(new Patcher(reader.getClassName(), new ClassRemapper(writer, relocator)), 0);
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

    private final class Relocator extends Remapper {
        private final List<String> classes = rule("relocated.classes");
        private final List<String> strings = rule("relocated.strings");
        private final List<String> keptStrings = rule("kept.strings");

        private final Consumer<String> onReference;

        Relocator(Consumer<String> onReference) {
            super(Opcodes.ASM9);
            this.onReference = onReference;
        }

        @Override
        public String map(String name) {
            onReference.accept(name);
            boolean relocated = classes.stream().anyMatch(name::startsWith);
            return relocated ? PREFIX.replace('.', '/') + name : name;
        }

        @Override
        public Object mapValue(Object value) {
            if (!(value instanceof String text)) return super.mapValue(value);
            boolean relocated =
                    strings.stream().anyMatch(text::startsWith) && !keptStrings.contains(text);
            return relocated ? PREFIX + text : text;
        }
    }

    /**
     * Drops the names of local variables, as in the project's own classes. Replaces each reference
     * to a constructor of an omitted class with null.
     */
    private final class Trimmer extends MethodVisitor {
        Trimmer(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public void visitLocalVariable(
                String name,
                String descriptor,
                String signature,
                Label start,
                Label end,
                int index) {}

        @Override
        public void visitInvokeDynamicInsn(
                String name, String descriptor, Handle bootstrap, Object... arguments) {
            boolean omitted =
                    Arrays.stream(arguments)
                            .anyMatch(argument ->
                                    argument instanceof Handle target
                                            && target.getTag() == Opcodes.H_NEWINVOKESPECIAL
                                            && isOmitted(target.getOwner()));
            if (omitted) super.visitInsn(Opcodes.ACONST_NULL);
            else super.visitInvokeDynamicInsn(name, descriptor, bootstrap, arguments);
        }
    }

    /** Replaces {@code System.currentTimeMillis()} with a monotonic clock in milliseconds. */
    private static final class MonotonicClock extends MethodVisitor {
        /** Makes the result positive for any value of {@code System.nanoTime()}. */
        private static final long OFFSET_MILLIS = 1L << 44;

        MonotonicClock(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public void visitMethodInsn(
                int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (!owner.equals("java/lang/System") || !name.equals("currentTimeMillis")) {
                super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
                return;
            }
            super.visitMethodInsn(opcode, owner, "nanoTime", descriptor, isInterface);
            super.visitLdcInsn(1_000_000L);
            super.visitInsn(Opcodes.LDIV);
            super.visitLdcInsn(OFFSET_MILLIS);
            super.visitInsn(Opcodes.LADD);
        }
    }

    private final class Patcher extends ClassVisitor {
        private final String className;

        Patcher(String className, ClassVisitor next) {
            super(Opcodes.ASM9, next);
            this.className = className;
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, exceptions);
            if (!rule("patched.methods").contains(className + "." + name)) {
                boolean monotonic = rule("clock").contains("monotonic");
                return new Trimmer(monotonic ? new MonotonicClock(next) : next);
            }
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
