package com.example.service;

import io.quorate.api.client.Client;
import io.quorate.api.client.Election;

import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;

@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
public class Application {
    public static void main(String[] arguments) {
        SpringApplication.run(Application.class, arguments);
    }

    /** One instance runs this job, with fenced writes. It runs only while the application does. */
    @Bean
    Election job(Client client, @Value("${quorate.member.name:default}") String instance) {
        return client.election(
                "job",
                instance,
                term -> {
                    while (true) {
                        term.txn().put("settings/job-runner", instance).commit();
                        Thread.sleep(1000);
                    }
                });
    }
}
