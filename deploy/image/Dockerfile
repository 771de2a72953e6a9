# Trivet's image from files that deploy/image/build has prepared. Keep it in step with the last stage of ../../Dockerfile.
ARG BASE_IMAGE=debian:bookworm-slim
FROM ${BASE_IMAGE}
COPY runtime /opt/trivet/runtime
COPY lib /opt/trivet/lib
COPY jvm /opt/trivet/jvm
COPY deploy /opt/trivet/deploy
COPY class-path entrypoint /opt/trivet/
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
