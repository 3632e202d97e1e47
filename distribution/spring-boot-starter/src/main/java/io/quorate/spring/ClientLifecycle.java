package io.quorate.spring;

import io.quorate.api.client.Client;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Lets the elections and registrations of each {@link Client} bean exist only while the application
 * runs. They start in the last phase, and end before the first phase of the shutdown. Thread-safe.
 */
final class ClientLifecycle
        implements BeanPostProcessor, SmartLifecycle, ApplicationListener<ContextClosedEvent> {
    private final ApplicationContext context;
    private final List<Client> clients = new CopyOnWriteArrayList<>();
    private volatile boolean isRunning;

    ClientLifecycle(ApplicationContext context) {
        this.context = context;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Client client && isSingleton(name)) {
            clients.add(client);
            if (!isRunning) client.suspend();
        }
        return bean;
    }

    private boolean isSingleton(String name) {
        return context.containsBeanDefinition(name) && context.isSingleton(name);
    }

    @Override
    public void start() {
        isRunning = true;
        clients.forEach(Client::resume);
    }

    @Override
    public void stop() {
        isRunning = false;
        clients.forEach(Client::suspend);
    }

    /** Otherwise, Spring would first stop the application's beans of the same phase. */
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext().equals(context)) stop();
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }
}
