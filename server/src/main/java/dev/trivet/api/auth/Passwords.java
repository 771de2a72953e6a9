package dev.trivet.api.auth;

import com.google.common.base.Suppliers;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.HashedPassword;
import io.grpc.Context;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Digests and verifies passwords with salted PBKDF2-HMAC-SHA-256 (RFC 8018). That is deliberately
 * slow, so it runs on two threads of its own.
 *
 * <p>At most 64 requests wait, and client addresses take turns. When the queue is full, the address
 * with the most requests gets {@code TOO_MANY_REQUESTS}, so a flood from one host does not keep
 * others from logging in.
 *
 * <p>Imported hashes are verified with bcrypt; precise timing can reveal that a user has one.
 */
public final class Passwords implements AutoCloseable {
  /** About as slow as the hash that etcd uses. */
  private static final int ITERATIONS = 120_000;

  private static final int SALT_BYTES = 16;
  private static final int HASH_BITS = 256;
  private static final int THREADS = 2;
  private static final int MAX_WAITING = 64;

  private final FairQueue<CompletableFuture<Void>> waiting = new FairQueue<>(MAX_WAITING);
  private final SecureRandom random = new SecureRandom();

  /** Has one task for each item of {@link #waiting}. */
  private final ThreadPoolExecutor pool =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          10,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING),
          Thread.ofPlatform().name("password-", 0).daemon().factory());

  /**
   * Checks that succeeded after their caller had timed out; each serves one retry. Without them, a
   * node on which a hash takes longer than the clients' timeout would never accept a login.
   */
  private final Cache<HashCode, HashedPassword> unreported =
      CacheBuilder.newBuilder()
          .maximumSize(MAX_WAITING)
          .expireAfterWrite(Duration.ofMinutes(1))
          .build();

  /**
   * Checks that have just succeeded. After an outage, all volume drivers log in with one password,
   * and repeat the requests that are slow. This is read only in a request's turn, so every wrong
   * guess still costs a hash.
   */
  private final Cache<HashCode, HashedPassword> recent =
      CacheBuilder.newBuilder()
          .maximumSize(MAX_WAITING)
          .expireAfterWrite(Duration.ofSeconds(10))
          .build();

  private final AtomicLong verifications = new AtomicLong();

  /** Made at the first login, because loading the JDK's ciphers would delay every node's start. */
  private final Supplier<HashFunction> fingerprints =
      Suppliers.memoize(() -> Hashing.hmacSha256(salt().toByteArray()));

  /** A dummy password hash, compared when there is no real one. */
  private final HashedPassword other;

  /** For new hashes. A stored hash has its own count. */
  private final int iterations;

  /** Uses the default cost, unless a test lowers it by {@code trivet.password-iterations}. */
  public static Passwords configured() {
    return new Passwords(Integer.getInteger("trivet.password-iterations", ITERATIONS));
  }

  Passwords() {
    this(ITERATIONS);
  }

  private Passwords(int iterations) {
    this.iterations = iterations;
    pool.allowCoreThreadTimeOut(true);
    other = HashedPassword.newBuilder().setSalt(salt()).setIterations(iterations).build();
  }

  /** Digests a password for storage. */
  public CompletableFuture<HashedPassword> hash(String password) {
    return slowly(() -> {
      ByteString salt = salt();
      return HashedPassword.newBuilder()
          .setSalt(salt)
          .setIterations(iterations)
          .setHash(hash(password, salt, iterations))
          .build();
    });
  }

  /**
   * The stored form of a password that was hashed elsewhere, in etcd's format.
   *
   * @param base64 of the bcrypt string
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if it is not one, or would be too
   *     slow to verify
   */
  public HashedPassword hashedElsewhere(String base64) {
    return HashedPassword.newBuilder()
        .setSalt(salt())
        .setHash(ForeignHashes.require(base64))
        .setIsBcrypt(true)
        .build();
  }

  /** A stored form that no password matches. */
  public HashedPassword unusable() {
    return HashedPassword.newBuilder().setSalt(salt()).setIterations(iterations).build();
  }

  /**
   * Whether a password matches a stored hash. Without a hash it takes just as long and returns
   * false, so that callers cannot learn which users exist.
   */
  public CompletableFuture<Boolean> isRight(String password, @Nullable HashedPassword kept) {
    HashedPassword compared = kept == null || kept.getHash().isEmpty() ? other : kept;
    HashCode attempt =
        fingerprints
            .get()
            .newHasher()
            .putBytes(compared.getSalt().toByteArray())
            .putUnencodedChars(password)
            .hash();
    if (unreported.asMap().remove(attempt, compared)) {
      return CompletableFuture.completedFuture(true);
    }
    Context caller = Context.current();
    return slowly(() -> {
      boolean matches =
          compared.equals(recent.getIfPresent(attempt)) || verify(attempt, password, compared);
      if (matches && caller.isCancelled()) {
        unreported.put(attempt, compared);
      }
      return matches;
    });
  }

  /** How many checks have needed a hash. */
  long verificationCount() {
    return verifications.get();
  }

  private boolean verify(HashCode attempt, String password, HashedPassword stored) {
    verifications.incrementAndGet();
    boolean matches = matches(password, stored);
    if (matches) {
      recent.put(attempt, stored);
    }
    return matches;
  }

  private static boolean matches(String password, HashedPassword stored) {
    return stored.getIsBcrypt()
        ? ForeignHashes.isRight(password, stored.getHash())
        : MessageDigest.isEqual(
            hash(password, stored.getSalt(), stored.getIterations()).toByteArray(),
            stored.getHash().toByteArray());
  }

  private <T> CompletableFuture<T> slowly(Supplier<T> work) {
    CompletableFuture<Void> start = new CompletableFuture<>();
    Context caller = Context.current();
    CompletableFuture<T> result =
        start.thenApply(_ -> {
          // Otherwise clients that time out and retry would keep the queue full for good.
          if (caller.isCancelled()) {
            throw ErrorCode.DEADLINE_EXCEEDED.exception("the caller has stopped waiting");
          }
          return work.get();
        });
    CompletableFuture<Void> dropped = waiting.add(ClientAddress.current(), start);
    if (dropped != null) {
      dropped.completeExceptionally(
          ErrorCode.TOO_MANY_REQUESTS.exception(
              MAX_WAITING + " authentication requests are already waiting, which is the limit"));
      return result;
    }
    try {
      pool.execute(() -> waiting.remove().complete(null));
    } catch (RejectedExecutionException e) {
      waiting
          .remove()
          .completeExceptionally(ErrorCode.STOPPING.exception("the node is stopping", e));
    }
    return result;
  }

  private ByteString salt() {
    byte[] salt = new byte[SALT_BYTES];
    random.nextBytes(salt);
    return ByteString.copyFrom(salt);
  }

  private static ByteString hash(String password, ByteString salt, int iterations) {
    PBEKeySpec form =
        new PBEKeySpec(password.toCharArray(), salt.toByteArray(), iterations, HASH_BITS);
    try {
      return ByteString.copyFrom(
          SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256").generateSecret(form).getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has PBKDF2 with HMAC-SHA-256", e);
    } finally {
      form.clearPassword();
    }
  }

  /** Does not wait for running hashes. */
  @Override
  public void close() {
    pool.shutdownNow();
  }
}
