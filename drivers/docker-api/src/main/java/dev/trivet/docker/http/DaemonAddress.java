package dev.trivet.docker.http;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Where a Docker daemon is, written as in {@code DOCKER_HOST}. */
public sealed interface DaemonAddress {
  /**
   * Parses {@code unix:///PATH} or {@code ssh://[USER@]HOST[:PORT][/SOCKET]}.
   *
   * @throws TrivetException INVALID_ARGUMENT for anything else
   */
  static DaemonAddress parse(String given) {
    String text = given.strip();
    if (text.startsWith("unix:///")) {
      return new Unix(Path.of(text.substring("unix://".length())));
    }
    // No part may look like an option of ssh, or mean something to the remote shell.
    Matcher ssh =
        Pattern.compile("ssh://((?:\\w[\\w.-]*@)?\\w[\\w.-]*)(?::(\\d{1,5}))?(?:/|(/[\\w./-]+))?")
            .matcher(text);
    if (!ssh.matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' is not a supported Docker address; write unix:///PATH or ssh://[USER@]HOST[:PORT]"
              .formatted(text));
    }
    return new Ssh(
        ssh.group(1),
        Objects.requireNonNullElse(ssh.group(2), ""),
        Objects.requireNonNullElse(ssh.group(3), ""));
  }

  /** A socket on this machine. */
  record Unix(Path socket) implements DaemonAddress {
    @Override
    public String toString() {
      return "unix://" + socket;
    }
  }

  /** A daemon behind the system's ssh. An empty port or socket selects the default. */
  record Ssh(String destination, String port, String socket) implements DaemonAddress {
    /** The command line that runs a remote command and never prompts. */
    List<String> command(List<String> options, String remote) {
      List<String> words = new ArrayList<>(List.of("ssh", "-T"));
      for (String option :
          List.of("BatchMode=yes", "ConnectTimeout=15", "ServerAliveInterval=15")) {
        words.addAll(List.of("-o", option));
      }
      if (!port.isEmpty()) {
        words.addAll(List.of("-p", port));
      }
      words.addAll(options);
      words.addAll(List.of("--", destination, remote));
      return words;
    }

    @Override
    public String toString() {
      return "ssh://" + destination + (port.isEmpty() ? "" : ":" + port) + socket;
    }
  }
}
