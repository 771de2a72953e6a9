package dev.trivet.console;

import static dev.trivet.console.SecureCluster.PASSWORD;

import at.favre.lib.crypto.bcrypt.BCrypt;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;

/** One node in this process, with TLS and authentication, and a browser at its console. */
final class SecureConsole implements AutoCloseable {

  private final Deque<Runnable> closers = new ArrayDeque<>();
  private final SecureCluster cluster;
  private final TrivetClient root;
  private final ConsoleUser user;

  SecureConsole(Path directory) throws Exception {
    try {
      Browser browser = Browser.start(directory);
      closers.push(browser::close);
      cluster = new SecureCluster(directory, 1);
      closers.push(cluster::close);
      root = cluster.enableAuthentication();
      closers.push(root::close);
      user = new ConsoleUser(browser, "https://" + cluster.endpoint());
    } catch (Exception e) {
      close();
      throw e;
    }
  }

  /** An imported hash of the lowest cost keeps logins cheap. */
  static void addUser(TrivetClient client, String name) {
    String hash =
        Base64.getEncoder().encodeToString(BCrypt.withDefaults().hash(4, PASSWORD.toCharArray()));
    var _ =
        AuthGrpc.newBlockingStub(client.channel())
            .userAdd(AuthUserAddRequest.newBuilder().setName(name).setHashedPassword(hash).build());
  }

  /** Runs a command as root. */
  CommandRun run(String... words) {
    return cluster.run(words);
  }

  TrivetClient root() {
    return root;
  }

  /** The browser logged in as this user, on none of the pages under test. */
  ConsoleUser as(String name) {
    if (user.texts(".account .name").equals(List.of(name))) {
      user.open("nothing");
      user.sees("There is no such page");
    } else {
      user.logIn(name, PASSWORD);
    }
    return user;
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }
}
