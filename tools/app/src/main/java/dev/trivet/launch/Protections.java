package dev.trivet.launch;

import com.google.common.net.InetAddresses;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.errors.ErrorCode;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.bootstrap.InitialMember;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a node needs before it listens beyond loopback: its secret, a login and TLS. */
final class Protections {
  /** The options that give one protection, and the command that creates their files. */
  enum Protection {
    SECRET("a secret", "--secret secret", "openssl rand -hex 32 >secret"),
    LOGIN("a login", "--root-password-file root.password", "openssl rand -hex 24 >root.password"),
    CLIENT_TLS("TLS for clients", "--cert node.pem --key node.key", CERTIFICATE),
    PEER_TLS(
        "TLS between nodes",
        "--peer-cert node.pem --peer-key node.key --peer-ca node.pem",
        CERTIFICATE);

    private final String text;
    private final String options;
    private final String command;

    Protection(String text, String options, String command) {
      this.text = text;
      this.options = options;
      this.command = command;
    }
  }

  private static final String CERTIFICATE =
      "openssl req -x509 -newkey rsa:3072 -nodes -days 800 -subj /CN=trivet-node"
          + " -addext subjectAltName=NAMES -keyout node.key -out node.pem";

  private Protections() {}

  /** Empty for a node on loopback. TLS is needed only on the ports that other hosts reach. */
  static List<Protection> missing(NodeOptions options, boolean hasRootPassword) {
    boolean hasRemoteClients = options.servesRemoteClients();
    boolean hasRemotePeers = options.servesRemotePeers();
    List<Protection> missing = new ArrayList<>();
    if ((hasRemoteClients || hasRemotePeers) && options.secret().isNone()) {
      missing.add(Protection.SECRET);
    }
    if ((hasRemoteClients || hasRemotePeers) && !hasRootPassword) {
      missing.add(Protection.LOGIN);
    }
    if (hasRemoteClients && options.tls().client() == null) {
      missing.add(Protection.CLIENT_TLS);
    }
    if (hasRemotePeers && options.tls().peer() == null) {
      missing.add(Protection.PEER_TLS);
    }
    return missing;
  }

  static String describe(List<Protection> missing) {
    return missing.stream().map(each -> each.text).collect(Collectors.joining(", "));
  }

  /** The error of a node that lacks some, with the commands that add them. */
  static CommandFailure failure(NodeOptions options, List<Protection> missing) {
    String commands =
        missing.stream()
            .map(each -> each.command.replace("NAMES", certificateNames(options)))
            .distinct()
            .collect(Collectors.joining("; "));
    return new CommandFailure(
        ErrorCode.INVALID_ARGUMENT.exception(
            "this node would listen beyond loopback, but lacks " + describe(missing)),
        "run '(umask 077; %s)' once, copy the files to every node, and add '%s'; or accept the risk with --insecure"
            .formatted(
                commands,
                missing.stream().map(each -> each.options).collect(Collectors.joining(" "))));
  }

  private static String certificateNames(NodeOptions options) {
    return Stream.concat(
            Stream.of(options.addresses()),
            options.initial().stream().map(InitialMember::addresses))
        .flatMap(addresses -> Stream.of(addresses.client(), addresses.raft(), addresses.peer()))
        .map(address -> address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", ""))
        .distinct()
        .map(host -> (InetAddresses.isInetAddress(host) ? "IP:" : "DNS:") + host)
        .collect(Collectors.joining(","));
  }
}
