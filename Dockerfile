# Builds Trivet's image from the sources, for the builder's architecture (x86-64 or arm64). It needs only Docker:
#   docker build -t trivet:0.8.0 .
# With JDK 25 and Maven installed, deploy/image/build does the same without a registry.

# Needs JDK 25, Maven 3.10 and bash.
ARG BUILD_IMAGE=maven:3.10-eclipse-temurin-25
# Needs glibc, libstdc++ and sh, and either apt-get or all of busybox, ssh and nc.openbsd.
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
# Further options for Maven, such as --offline.
ARG MAVEN_OPTIONS=
WORKDIR /src
COPY . .
RUN MAVEN_OPTS="-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx768m" mvn -B -q -Punchecked -pl deploy -am ${MAVEN_OPTIONS} package
RUN deploy/image/assemble deploy/target/trivet/lib /opt/trivet

FROM ${BASE_IMAGE} AS base
# The health check and the driver's agent use busybox, the agent waits on Docker's socket with netcat, and `trivet swarm` uses ssh.
RUN if [ ! -x /bin/busybox ] || ! command -v nc.openbsd >/dev/null || ! command -v ssh >/dev/null; then \
    apt-get update && apt-get install -y --no-install-recommends busybox-static netcat-openbsd openssh-client && rm -rf /var/lib/apt/lists/*; \
  fi

# deploy/image/build runs only this stage, with its own base and with files that it has assembled outside Docker.
FROM base
COPY --from=build /opt/trivet /opt/trivet
# Without a UTF-8 locale the JVM corrupts non-ASCII arguments, also under `docker exec`.
ENV LANG=C.UTF-8
RUN ["/opt/trivet/runtime/bin/java", \
  "@/opt/trivet/jvm/common.args", "@/opt/trivet/jvm/node.args", "@/opt/trivet/jvm/training.args", "@/opt/trivet/class-path", \
  "dev.trivet.launch.AotTrainingRun", "/tmp", "15"]
VOLUME /var/lib/trivet
EXPOSE 2379 2380 2381 9000
STOPSIGNAL SIGTERM
ENTRYPOINT ["/opt/trivet/entrypoint"]
CMD ["--help"]
