package dev.trivet.docker.model;

/**
 * What a server is and runs.
 *
 * @param system such as linux
 * @param architecture as the kernel names it, such as x86_64
 */
public record Platform(
    String dockerVersion, String system, String architecture, long memoryBytes) {}
