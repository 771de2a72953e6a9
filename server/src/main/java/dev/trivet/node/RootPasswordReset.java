package dev.trivet.node;

import dev.trivet.api.auth.Passwords;
import dev.trivet.duties.Duty;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.ChangePassword;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.Refusal;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AuthQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the owner of a running node's data directory set root's password. That grants nothing new,
 * because the directory holds all data, and it needs no port, secret or restart.
 *
 * <p>A request is a file with the password's hash. The node takes it by deleting it, commits the
 * change, and writes its response to a file that is named after the hash's random salt.
 */
public final class RootPasswordReset {
  private static final Logger LOG = LoggerFactory.getLogger(RootPasswordReset.class);
  private static final String ROOT = "root";
  private static final String REQUEST = "reset-root-password";
  private static final int MAX_REQUEST_BYTES = 4096;
  private static final Duration POLL = Duration.ofMillis(500);
  private static final long COMMIT_SECONDS = 10;

  /** A request that a killed command has left must not take effect at some later start. */
  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  private final Path directory;
  private final CommandLog log;
  private final Store store;

  private RootPasswordReset(Path directory, CommandLog log, Store store) {
    this.directory = directory;
    this.log = log;
    this.store = store;
  }

  /** The node's side, which is not started yet. */
  static Duty duty(Path directory, CommandLog log, Store store) {
    return Duty.named("password-reset", Schedule.every(POLL))
        .running(new RootPasswordReset(directory, log, store)::serve);
  }

  /**
   * Blocks until the node that runs on a directory has committed the password.
   *
   * @param limit how long the node may take to notice the request
   * @throws TrivetException UNREACHABLE if no node did, OUTCOME_UNKNOWN, or the node's error
   */
  public static void request(Path directory, String password, Duration limit)
      throws IOException, InterruptedException {
    HashedPassword hash;
    try (Passwords passwords = Passwords.configured()) {
      hash = passwords.hash(password).join();
    }
    Path request = directory.resolve(REQUEST);
    publish(request, hash.toByteArray());
    if (!awaitFile(() -> Files.notExists(request), limit) && Files.deleteIfExists(request)) {
      throw ErrorCode.UNREACHABLE.exception(
          "no node of this version is running on " + directory + "; nothing was changed");
    }
    Path response = responseFile(directory, hash);
    if (!awaitFile(() -> Files.exists(response), Duration.ofSeconds(3 * COMMIT_SECONDS))) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("the node took the request, but did not respond");
    }
    Refusal failure = Refusal.parseFrom(Files.readAllBytes(response));
    Files.delete(response);
    if (!failure.getCode().isEmpty()) {
      throw errorOf(failure);
    }
  }

  private static boolean awaitFile(BooleanSupplier condition, Duration limit)
      throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    while (!condition.getAsBoolean() && System.nanoTime() - end < 0) {
      Thread.sleep(POLL.dividedBy(10));
    }
    return condition.getAsBoolean();
  }

  private void serve() throws InterruptedException {
    Path request = directory.resolve(REQUEST);
    if (!Files.isRegularFile(request, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    try {
      HashedPassword hash = take(request);
      Refusal.Builder response = Refusal.newBuilder();
      try {
        commit(hash);
        LOG.warn("root's password was reset through the data directory");
      } catch (TrivetException e) {
        response.setCode(e.code().name()).setMessage(String.valueOf(e.getMessage()));
      }
      publish(responseFile(directory, hash), response.build().toByteArray());
    } catch (IOException e) {
      LOG.warn("failed to handle {}: {}", request, e.toString());
    }
  }

  private HashedPassword take(Path request) throws IOException {
    try (InputStream content = Files.newInputStream(request, LinkOption.NOFOLLOW_LINKS)) {
      PosixFileAttributes file =
          Files.readAttributes(request, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      if (!file.owner().equals(ownerOf(directory))) {
        throw new IOException("it belongs to another user than the node's files");
      }
      if (Duration.between(file.lastModifiedTime().toInstant(), Instant.now())
              .abs()
              .compareTo(MAX_AGE)
          > 0) {
        throw new IOException("it has expired");
      }
      HashedPassword hash = HashedPassword.parseFrom(content.readNBytes(MAX_REQUEST_BYTES));
      if (hash.getHash().isEmpty() || hash.getSalt().isEmpty()) {
        throw new IOException("it holds no password hash");
      }
      return hash;
    } finally {
      // This throws if the command has just withdrawn the request.
      Files.delete(request);
    }
  }

  private void commit(HashedPassword hash) throws InterruptedException {
    var _ = get(log.readBarrier(), ErrorCode.NO_LEADER);
    try (ReadView view = store.view()) {
      if (AuthQueries.passwordOf(view, ROOT) == null) {
        throw ErrorCode.USER_NOT_FOUND.exception(
            "the user root does not exist, or was created with --no-password and logs in by certificate");
      }
    }
    Command change =
        Command.newBuilder()
            .setChangePassword(ChangePassword.newBuilder().setName(ROOT).setPassword(hash))
            .setAskedBy(Principal.newBuilder().setUser(ROOT).setAuthRevision(Long.MAX_VALUE))
            .build();
    Outcome outcome = get(log.propose(change), ErrorCode.OUTCOME_UNKNOWN).outcome();
    if (outcome.hasRefusal()) {
      throw errorOf(outcome.getRefusal());
    }
  }

  private static <T> T get(Future<T> future, ErrorCode onFailure) throws InterruptedException {
    try {
      return future.get(COMMIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw onFailure.exception("the node did not reach a majority of the cluster", e);
    }
  }

  private static TrivetException errorOf(Refusal rejection) {
    return ErrorCode.valueOf(rejection.getCode()).exception(rejection.getMessage());
  }

  private static Path responseFile(Path directory, HashedPassword hash) {
    return directory.resolve(
        REQUEST + "." + HexFormat.of().formatHex(hash.getSalt().toByteArray()));
  }

  /** Creates a file atomically. Only the node's user and root can read it. */
  private static void publish(Path file, byte[] content) throws IOException {
    Path directory = file.toAbsolutePath().resolveSibling("");
    UserPrincipal owner = ownerOf(directory);
    Path draft = Files.createTempFile(directory, REQUEST, ".new");
    try {
      Files.write(draft, content, LinkOption.NOFOLLOW_LINKS);
      Files.setAttribute(draft, "owner:owner", owner, LinkOption.NOFOLLOW_LINKS);
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private static UserPrincipal ownerOf(Path directory) throws IOException {
    try {
      return Files.getOwner(directory.resolve(DataParts.STORE));
    } catch (NoSuchFileException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          directory + " is not the data directory of a node", e);
    }
  }
}
