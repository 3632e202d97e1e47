package io.quorate.spring;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Closes the starter's client and member after all other beans, even those that have looked the
 * client up without declaring the dependency. Spring creates a post-processor first, and so
 * destroys it last. Thread-safe.
 */
final class LastToClose implements BeanFactoryPostProcessor, DisposableBean {
    private final Deque<Runnable> closers = new ConcurrentLinkedDeque<>();

    /** Adds an action, which runs before those that were added earlier. */
    void add(Runnable closer) {
        closers.addFirst(closer);
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
        // Only the time of this bean's creation matters.
    }

    @Override
    public void destroy() {
        closers.forEach(Runnable::run);
    }
}
