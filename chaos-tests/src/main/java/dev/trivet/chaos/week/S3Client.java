package dev.trivet.chaos.week;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Stores one object after another, at each server in turn, with the installer's access key. */
final class S3Client implements AutoCloseable {
  private static final Pattern KEY = Pattern.compile("<Key>([^<]+)</Key>");

  private final Lab lab;
  private final Records records;
  private final String credentials;
  private final Thread thread = Thread.ofVirtual().name("s3-client").unstarted(this::run);
  private volatile boolean isClosed;

  S3Client(Lab lab, Records records) {
    this.lab = lab;
    this.records = records;
    this.credentials =
        lab.attempt(
                1, ". ~/.config/trivet/s3.env; echo \"$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY\"")
            .output();
  }

  void start() {
    Lab.Ended created = request(1, "PUT", "");
    if (!created.isOk()) {
      throw new Stopped("the bucket cannot be created: " + created.output());
    }
    thread.start();
  }

  private void run() {
    for (int count = 0; !isClosed; count++) {
      String element = "object-" + count;
      records.append("attempts", Records.S3, element, lab.now());
      if (request(count % 3 + 1, "PUT", "/" + element, "--data-binary", element).isOk()) {
        records.append("acknowledged", Records.S3, element, lab.now());
      }
      Lab.pause(Duration.ofSeconds(1));
    }
  }

  /** Empty if the server did not list them all. */
  Optional<List<String>> readAll(int server) {
    List<String> keys = new ArrayList<>();
    while (true) {
      Lab.Ended page =
          request(
              server, "GET", "?list-type=2&start-after=" + (keys.isEmpty() ? "a" : keys.getLast()));
      if (!page.isOk()) {
        return Optional.empty();
      }
      KEY.matcher(page.output()).results().forEach(key -> keys.add(key.group(1)));
      if (!page.output().contains("<IsTruncated>true")) {
        return Optional.of(keys);
      }
    }
  }

  private Lab.Ended request(int server, String method, String path, String... options) {
    List<String> command =
        new ArrayList<>(
            List.of("curl", "-sSf", "--noproxy", "*", "-m", "5", "-X", method, "-u", credentials));
    command.addAll(
        List.of("--cacert", lab.fileOf(1, "/srv/root/.config/trivet/ca.pem").toString()));
    command.addAll(
        List.of(
            "--aws-sigv4", "aws:amz:us-east-1:s3", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"));
    command.addAll(List.of(options));
    command.add("https://" + lab.address(server) + ":9000/week" + path);
    return lab.run(command);
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
