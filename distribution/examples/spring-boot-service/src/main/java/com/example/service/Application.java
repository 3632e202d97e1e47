package com.example.service;

import io.quorate.api.client.Client;
import io.quorate.server.QuorateServer;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** A service whose instances form a cluster. Spring closes the client, and then the member. */
@SpringBootApplication
public class Application {
    private static final Logger LOG = LoggerFactory.getLogger(Application.class);

    public static void main(String[] arguments) {
        SpringApplication.run(Application.class, arguments);
    }

    @Bean
    QuorateServer member(Environment environment) {
        QuorateServer.Builder builder = QuorateServer.builder();
        Binder.get(environment)
                .bind("member", Bindable.mapOf(String.class, String.class))
                .get()
                .forEach(builder::set);
        QuorateServer member = builder.start();
        // This service is useless without its member, so it has its supervisor restart it.
        member.terminated()
                .exceptionally(failure -> {
                    LOG.error("The member has failed", failure);
                    System.exit(1);
                    return null;
                });
        return member;
    }

    @Bean
    Client client(QuorateServer member) {
        return member.client();
    }
}
