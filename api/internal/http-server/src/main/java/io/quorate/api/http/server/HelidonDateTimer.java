package io.quorate.api.http.server;

import io.helidon.http.DateTime;
import io.quorate.api.common.LogFields;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.invoke.MethodHandles;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Removes the thread {@code helidon-http-timer}, which would keep Helidon's class loader forever.
 *
 * <p>Helidon's {@code DateTimeHelper} caches the time, and its static initializer starts a timer
 * that refreshes it. Every request reads that time, and no API reaches the timer (see {@code
 * findings/helidon-date-timer-keeps-the-class-loader.sh}). This class defines {@code
 * DateTimeHelper} before Helidon loads it, with two changes: the timer is cancelled, and each
 * getter refreshes the time. The time is therefore correct also for an application's own Helidon
 * server.
 */
final class HelidonDateTimer {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.http.server");

    private static final String UPDATE = "update";
    private static final Set<String> GETTERS = Set.of("timestamp", "rfc1123String", "http1Bytes");

    private HelidonDateTimer() {}

    /**
     * Prevents the timer, unless Helidon's class loader is never unloaded. Has no effect if the
     * timer already runs, if Helidon is a named module, or if its class has other methods.
     */
    static void prevent() {
        if (DateTime.class.getClassLoader() == ClassLoader.getSystemClassLoader()) return;
        try (InputStream in = DateTime.class.getResourceAsStream("DateTimeHelper.class")) {
            if (in == null) return;
            var lookup = MethodHandles.privateLookupIn(DateTime.class, MethodHandles.lookup());
            ClassModel helper = ClassFile.of().parse(in.readAllBytes());
            if (hasKnownMethods(helper)) lookup.defineClass(withoutTimer(helper));
        } catch (IOException | IllegalAccessException | IllegalArgumentException | LinkageError e) {
            LOG.log(System.Logger.Level.DEBUG, "cannot prevent Helidon's timer thread", e);
        }
    }

    /** An unknown getter would return a time that nothing refreshes. */
    private static boolean hasKnownMethods(ClassModel helper) {
        Set<String> names =
                helper.methods().stream()
                        .filter(method -> method.methodTypeSymbol().parameterCount() == 0)
                        .map(HelidonDateTimer::nameOf)
                        .filter(name -> !name.startsWith("<"))
                        .collect(Collectors.toSet());
        return names.remove(UPDATE) && names.equals(GETTERS);
    }

    private static byte[] withoutTimer(ClassModel helper) {
        ClassTransform cancelTimer =
                ClassTransform.transformingMethodBodies(
                        method -> nameOf(method).equals(ConstantDescs.CLASS_INIT_NAME),
                        HelidonDateTimer::cancelInsteadOfSchedule);
        ClassTransform updateInGetters =
                ClassTransform.transformingMethodBodies(
                        method -> GETTERS.contains(nameOf(method)),
                        new UpdateFirst(helper.thisClass().asSymbol()));
        // Two passes, because andThen would apply each only to the methods that both select.
        ClassFile classFile = ClassFile.of();
        ClassModel cancelled = classFile.parse(classFile.transformClass(helper, cancelTimer));
        return classFile.transformClass(cancelled, updateInGetters);
    }

    private static void cancelInsteadOfSchedule(CodeBuilder code, CodeElement element) {
        if (element instanceof InvokeInstruction call
                && call.owner().asInternalName().equals("java/util/Timer")
                && call.name().equalsString("schedule")
                && call.type().equalsString("(Ljava/util/TimerTask;JJ)V")) {
            // Drops the period, the delay and the task.
            code.pop2().pop2().pop();
            code.invokevirtual(call.owner().asSymbol(), "cancel", ConstantDescs.MTD_void);
        } else {
            code.with(element);
        }
    }

    private static String nameOf(MethodModel method) {
        return method.methodName().stringValue();
    }

    private record UpdateFirst(ClassDesc helper) implements CodeTransform {
        @Override
        public void atStart(CodeBuilder code) {
            code.invokestatic(helper, UPDATE, ConstantDescs.MTD_void);
        }

        @Override
        public void accept(CodeBuilder code, CodeElement element) {
            code.with(element);
        }
    }
}
