package io.quorate.e2e.fault;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.ReferenceType;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.ListeningConnector;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.ClassPrepareEvent;
import com.sun.jdi.event.Event;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.request.ClassPrepareRequest;

import io.quorate.e2e.framework.Member;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Starts a member under the Java Debug Interface (JDI) and kills it with SIGKILL right before its
 * Nth step: a directory creation, rename or fsync. Breakpoints are set only in JDK methods, so this
 * works for any storage plugin written in Java.
 */
final class StepKiller {
    private static final String JAVA_OPTS = "QUORATE_JAVA_OPTS";
    private static final int TIMEOUT_SECONDS = 120;
    private static final int POLL_MILLIS = 50;

    /** Method names by class name. */
    private static final Map<String, List<String>> BREAKPOINT_METHODS =
            Map.of(
                    "java.nio.file.Files", List.of("createDirectory", "move"),
                    "sun.nio.ch.FileChannelImpl", List.of("force"));

    private StepKiller() {}

    /**
     * Launches the member and kills it at a step or when it becomes ready, whichever comes first.
     *
     * @param step the step number, starting at 1
     * @return whether the step was reached
     */
    static boolean launchAndKill(Member member, int step) throws Exception {
        CompletableFuture<String> ready = member.whenReady();
        try {
            VirtualMachine jvm = launch(member);
            for (String name : BREAKPOINT_METHODS.keySet()) {
                jvm.classesByName(name).forEach(type -> setBreakpoints(jvm, type));
                ClassPrepareRequest request = jvm.eventRequestManager().createClassPrepareRequest();
                request.addClassFilter(name);
                request.enable();
            }
            return runToStep(jvm, step, ready);
        } finally {
            member.kill();
            member.withEnv(JAVA_OPTS, "");
        }
    }

    private static VirtualMachine launch(Member member) throws Exception {
        ListeningConnector connector =
                Bootstrap.virtualMachineManager().listeningConnectors().stream()
                        .filter(candidate -> candidate.name().equals("com.sun.jdi.SocketListen"))
                        .findFirst()
                        .orElseThrow();
        Map<String, Connector.Argument> arguments = connector.defaultArguments();
        String port = Integer.toString(Member.freePort());
        arguments.get("localAddress").setValue("127.0.0.1");
        arguments.get("port").setValue(port);
        arguments.get("timeout").setValue(Integer.toString(TIMEOUT_SECONDS * 1000));
        connector.startListening(arguments);
        try {
            member.withEnv(
                    JAVA_OPTS, "-agentlib:jdwp=transport=dt_socket,address=127.0.0.1:" + port);
            member.launch();
            return connector.accept(arguments);
        } finally {
            connector.stopListening(arguments);
        }
    }

    /**
     * Runs the JVM until it reaches the step or the member becomes ready. Returns true in the first
     * case, with all threads suspended.
     */
    private static boolean runToStep(VirtualMachine jvm, int step, CompletableFuture<String> ready)
            throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        int stepCount = 0;
        while (!ready.isDone()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("the member neither reached the step nor became ready");
            }
            EventSet events = jvm.eventQueue().remove(POLL_MILLIS);
            if (events == null) continue;
            for (Event event : events) {
                if (event instanceof ClassPrepareEvent prepareEvent) {
                    setBreakpoints(jvm, prepareEvent.referenceType());
                } else if (event instanceof BreakpointEvent && ++stepCount == step) {
                    return true;
                }
            }
            events.resume();
        }
        ready.join();
        return false;
    }

    private static void setBreakpoints(VirtualMachine jvm, ReferenceType type) {
        for (String method : BREAKPOINT_METHODS.get(type.name())) {
            var methodEntry = type.methodsByName(method).getFirst().location();
            jvm.eventRequestManager().createBreakpointRequest(methodEntry).enable();
        }
    }
}
