package io.quorate.e2e.helm;

import io.quorate.e2e.clients.KubeApiServer;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Certificates;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** A real kube-apiserver and kube-controller-manager, on etcd. There is no scheduler. */
final class ControlPlane implements AutoCloseable {
    private static final String CONTROLLERS = "statefulset,serviceaccount";

    private final KubeApiServer apiServer;
    private final Process controllerManager;
    private final Path kubeconfig;

    ControlPlane(Members members) throws Exception {
        Path directory = members.newDirectory("control-plane");
        Certificates certificates = new Certificates(directory);
        certificates.issueForJdk("apiserver");
        Member store = members.start("store", Binaries.etcd37(), "--unsafe-no-fsync");
        Path controllerProgram = Binaries.kubeControllerManager();
        apiServer =
                new KubeApiServer(
                        Binaries.kubeApiServer(),
                        directory,
                        certificates,
                        "http://" + store.endpoint());
        try {
            apiServer.awaitReady();
            kubeconfig =
                    Files.writeString(
                            directory.resolve("kubeconfig"), apiServer.kubeconfig(certificates));
            Files.setPosixFilePermissions(kubeconfig, PosixFilePermissions.fromString("rw-------"));
            controllerManager =
                    new ProcessBuilder(
                                    controllerProgram.toString(),
                                    "--kubeconfig=" + kubeconfig,
                                    "--controllers=" + CONTROLLERS,
                                    "--leader-elect=false",
                                    "--secure-port=0")
                            .redirectErrorStream(true)
                            .redirectOutput(directory.resolve("controller-manager.log").toFile())
                            .start();
        } catch (Exception | AssertionError e) {
            apiServer.close();
            throw e;
        }
    }

    /** Creates a namespace that enforces the restricted Pod Security profile. */
    Namespace createNamespace(String name) {
        return new Namespace(apiServer, kubeconfig, name);
    }

    @Override
    public void close() {
        Processes.kill(controllerManager);
        apiServer.close();
    }
}
