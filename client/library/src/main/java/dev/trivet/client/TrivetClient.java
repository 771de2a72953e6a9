package dev.trivet.client;

import dev.trivet.client.internal.ClientConfiguration;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.routing.Endpoint;
import dev.trivet.client.internal.routing.EndpointResolverProvider;
import dev.trivet.client.internal.routing.LeaderFirstProvider;
import dev.trivet.client.internal.routing.LeaderHint;
import dev.trivet.client.internal.routing.MemberDiscovery;
import dev.trivet.client.internal.routing.NearestNode;
import dev.trivet.client.internal.routing.Reconnect;
import dev.trivet.client.internal.routing.TcpKeepalive;
import dev.trivet.client.internal.rpc.CallRules;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.internal.rpc.DeduplicationSupport;
import dev.trivet.client.internal.rpc.Login;
import dev.trivet.client.internal.rpc.Logins;
import dev.trivet.client.internal.rpc.RequestNumbers;
import dev.trivet.client.internal.rpc.TokenRules;
import dev.trivet.client.internal.rpc.Tokens;
import dev.trivet.client.internal.tls.CertificateFiles;
import dev.trivet.client.internal.tls.ClientCertificates;
import dev.trivet.client.internal.tls.ReloadingContext;
import dev.trivet.client.internal.webhooks.WebhookCalls;
import dev.trivet.client.scrub.Scrubs;
import dev.trivet.errors.ErrorCode;
import dev.trivet.locks.Election;
import dev.trivet.locks.Lock;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.LoadBalancerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverRegistry;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client for one cluster. It connects to every endpoint, and sends requests to the leader if it
 * knows it and otherwise to any endpoint. Thread-safe: create one per cluster and close it when
 * done.
 */
public final class TrivetClient implements AutoCloseable {
  /** The default timeout of a request, including its retries. */
  public static final Duration DEADLINE = Duration.ofSeconds(5);

  private static final Duration KEEPALIVE = Duration.ofSeconds(10);
  private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(3);
  private static final int LARGEST_REPLY_BYTES = 64 << 20;

  private static boolean isRegistered;

  private final ClientConfiguration initial;
  private final ManagedChannel connection;
  private final ScheduledThreadPoolExecutor timer;
  private final ClientContext clientContext;
  private final FrameClient frames;
  private final Keys keys;
  private final Leases leases;
  private final Blobs blobs;
  private final Volumes volumes;
  private final Cluster cluster;
  private final Scrubs scrubs;
  private final WebhookCalls webhooks;
  private final Access access;
  private final ReplicatedSettings settings;

  private TrivetClient(
      ManagedChannel connection,
      List<String> endpoints,
      ClientConfiguration initial,
      @Nullable SslContext tls) {
    Duration deadline = initial.deadline();
    Logins logins = new Logins(initial.login(), initial.passwordFile());
    this.initial = initial;
    this.connection = connection;
    this.timer =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("trivet-client-timer").daemon().factory());
    timer.setRemoveOnCancelPolicy(true);
    LeaderHint hint = new LeaderHint();
    DeduplicationSupport deduplicationSupport = new DeduplicationSupport();
    CallRules rules =
        new CallRules(hint, deduplicationSupport, new Reconnect(connection), deadline);
    RequestNumbers numbers = new RequestNumbers();
    // Token requests carry no token.
    ClientContext open =
        new ClientContext(
            ClientInterceptors.intercept(connection, rules),
            timer,
            numbers,
            deduplicationSupport,
            hint,
            Tokens.none());
    Attempts attempts = new Attempts(open, deadline);
    Tokens tokens =
        new Tokens(
            logins, request -> attempts.startRead(AuthGrpc.getAuthenticateMethod(), request));
    NearestNode nearest = new NearestNode(connection, endpoints, hint);
    this.frames = new FrameClient(nearest, tls, tokens);
    // The rules come first, so that a call's deadline includes fetching its token.
    Channel channel =
        ClientInterceptors.intercept(connection, new TokenRules(tokens), rules, nearest);
    this.clientContext =
        new ClientContext(
            frames.attachTo(channel), timer, numbers, deduplicationSupport, hint, tokens);
    this.keys = new Keys(clientContext, deadline);
    this.leases = new Leases(clientContext, deadline);
    this.blobs = new Blobs(clientContext, deadline);
    this.volumes = new Volumes(clientContext, deadline);
    this.cluster = new Cluster(clientContext, deadline);
    this.scrubs = new Scrubs(new Attempts(clientContext, deadline));
    this.webhooks = new WebhookCalls(clientContext, deadline);
    this.access = new Access(clientContext, deadline);
    this.settings = new ReplicatedSettings(clientContext, deadline);
  }

  /**
   * Creates a client. It connects in the background, so an unreachable endpoint shows up only in
   * the errors of later calls.
   *
   * @param endpoints at least one of "host:port", "http://host:port" or, for TLS,
   *     "https://host:port"
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the list is empty or an endpoint
   *     is malformed
   */
  public static TrivetClient connect(List<String> endpoints) {
    return builder(endpoints).connect();
  }

  /** Like {@link #connect(List)}. An argument may also be a comma-separated list. */
  public static TrivetClient connect(String... endpoints) {
    return connect(List.of(endpoints));
  }

  /** Returns a builder, to set a timeout, a user or TLS. */
  public static Builder builder(List<String> endpoints) {
    return new Builder(endpoints);
  }

  /** Not for applications: connects with another client's {@link #configuration}. */
  public static TrivetClient connectAs(ClientConfiguration other) {
    Builder builder = builder(other.endpoints()).deadline(other.deadline());
    builder.login = other.login();
    builder.passwordFile = other.passwordFile();
    builder.certificates = other.certificates();
    builder.certificateFiles = other.certificateFiles();
    builder.reloadsCertificates = !other.certificateFiles().equals(CertificateFiles.NONE);
    return builder.connect();
  }

  /** Not for applications: the settings and current credentials, for a mount's process. */
  public ClientConfiguration configuration() {
    return initial.withCredentialsOf(frames);
  }

  /** Configures a client. Not thread-safe. */
  public static final class Builder {
    private final List<String> endpoints;
    private Duration deadline = DEADLINE;
    private Login login = Login.ANONYMOUS;
    private @Nullable Path passwordFile;
    private ClientCertificates certificates = ClientCertificates.NONE;
    private CertificateFiles certificateFiles = CertificateFiles.NONE;
    private boolean reloadsCertificates;

    private Builder(List<String> endpoints) {
      this.endpoints = List.copyOf(endpoints);
    }

    /** Sets the timeout of each request, including its retries; at least 1 ms. */
    public Builder deadline(Duration limit) {
      if (limit.toMillis() < 1) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "the deadline is " + limit + "; it must be at least 1 ms");
      }
      deadline = limit;
      return this;
    }

    /**
     * Authenticates as a user. The client obtains a token on first use, and a new one whenever a
     * node rejects it. The user is ignored while authentication is disabled. Without TLS, the
     * password is sent in clear text.
     *
     * <p>Calls fail with AUTH_FAILED if the password is wrong, both as given and with a byte order
     * mark and surrounding white space removed.
     *
     * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the name is empty
     */
    public Builder user(String name, String password) {
      login = Login.of(name, password);
      passwordFile = null;
      return this;
    }

    /**
     * Like {@link #user}, with the password in a file. It is read immediately, and again for each
     * token, so the password can change while the client runs. A trailing newline is ignored.
     *
     * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the name is empty or the file
     *     cannot be read
     */
    public Builder userWithPasswordFile(String name, Path file) {
      login = Login.of(name, Logins.readPassword(file));
      passwordFile = file;
      return this;
    }

    /**
     * Enables TLS and trusts these CAs. A node's certificate must also name the endpoint's host.
     *
     * @param authorities a PEM file of CA certificates, read immediately
     * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the file is missing or invalid
     */
    public Builder trust(Path authorities) {
      certificates = certificates.withAuthorities(authorities);
      certificateFiles =
          new CertificateFiles(authorities, certificateFiles.certificate(), certificateFiles.key());
      return this;
    }

    /**
     * Enables TLS with a client certificate. Without {@link #trust}, Java's default CAs are
     * trusted.
     *
     * @param certificate a PEM certificate chain, leaf first, read immediately
     * @param key an unencrypted PKCS#8 key in PEM format
     * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if a file is missing or invalid
     */
    public Builder certificate(Path certificate, Path key) {
      certificates = certificates.withIdentity(certificate, key);
      certificateFiles = new CertificateFiles(certificateFiles.authorities(), certificate, key);
      return this;
    }

    /**
     * Reads the files of {@link #trust} and {@link #certificate} again for new connections. While
     * they are missing or invalid, their previous content stays in use.
     */
    public Builder reloadCertificates() {
      reloadsCertificates = true;
      return this;
    }

    private static void encrypt(NettyChannelBuilder channel, @Nullable SslContext tls) {
      if (tls == null) {
        channel.usePlaintext();
      } else {
        channel.sslContext(tls);
      }
    }

    /**
     * Returns the TLS context, for callers that open their own connections, or null without TLS.
     *
     * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the certificates are unusable
     */
    public @Nullable SslContext tls() {
      return usesTls() ? certificates.newContext() : null;
    }

    private boolean usesTls() {
      boolean hasCertificates = !certificates.equals(ClientCertificates.NONE);
      Endpoints parsed = Endpoints.parse(endpoints);
      if (parsed.isHttp() && hasCertificates) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "an http:// endpoint means no TLS, but certificates are given: write https:// or"
                + " HOST:PORT, or leave the certificates out");
      }
      return hasCertificates || parsed.isHttps();
    }

    public TrivetClient connect() {
      List<String> addresses = Endpoints.parse(endpoints).addresses();
      if (addresses.isEmpty()) {
        throw ErrorCode.INVALID_ARGUMENT.exception("at least one endpoint is required");
      }
      register();
      List<Endpoint> parsed = addresses.stream().map(Endpoint::parse).toList();
      String target = EndpointResolverProvider.target(parsed);
      NettyChannelBuilder channel =
          NettyChannelBuilder.forTarget(target)
              .defaultLoadBalancingPolicy(LeaderFirstProvider.POLICY)
              .keepAliveTime(KEEPALIVE.toSeconds(), TimeUnit.SECONDS)
              .keepAliveTimeout(KEEPALIVE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
              .keepAliveWithoutCalls(true)
              .maxInboundMessageSize(LARGEST_REPLY_BYTES);
      SslContext tls =
          reloadsCertificates && usesTls()
              ? new ReloadingContext(certificates, certificateFiles)
              : tls();
      encrypt(channel, tls);
      return new TrivetClient(
          withDiscovery(TcpKeepalive.noticed(channel), parsed, tls),
          parsed.stream().map(Endpoint::toString).toList(),
          new ClientConfiguration(
              endpoints,
              deadline,
              login,
              passwordFile,
              certificates,
              reloadsCertificates ? certificateFiles : CertificateFiles.NONE),
          tls);
    }
  }

  private static ManagedChannel withDiscovery(
      NettyChannelBuilder channel, List<Endpoint> endpoints, @Nullable SslContext tls) {
    MemberDiscovery discovery =
        new MemberDiscovery(
            endpoints,
            member -> {
              NettyChannelBuilder probe =
                  NettyChannelBuilder.forTarget(EndpointResolverProvider.target(List.of(member)));
              Builder.encrypt(probe, tls);
              return probe.build();
            });
    ManagedChannel connection =
        channel.setNameResolverArg(MemberDiscovery.ARGUMENT, discovery).build();
    discovery.start(connection);
    return connection;
  }

  /** Not done in a static initializer, because gRPC's registries take locks. */
  private static synchronized void register() {
    if (!isRegistered) {
      NameResolverRegistry.getDefaultRegistry().register(new EndpointResolverProvider());
      LoadBalancerRegistry.getDefaultRegistry().register(new LeaderFirstProvider());
      isRegistered = true;
    }
  }

  /** Returns the channel, for calling gRPC stubs directly. The timeout and leader routing apply. */
  public Channel channel() {
    return clientContext.channel();
  }

  /** Returns the key-value API. */
  public Keys keys() {
    return keys;
  }

  /** Returns the API to grant, renew and revoke leases. */
  public Leases leases() {
    return leases;
  }

  /** Returns the API for blobs and buckets. */
  public Blobs blobs() {
    return blobs;
  }

  /** Returns the API for users, roles and permissions. */
  public Access access() {
    return access;
  }

  /** Returns the API for the feature level and the replicated settings. */
  public ReplicatedSettings settings() {
    return settings;
  }

  /** Returns the API to create, list and delete volumes. Files are accessed through a mount. */
  public Volumes volumes() {
    return volumes;
  }

  /** Returns the API to save and restore snapshots of the key-value store. */
  public Snapshots snapshots() {
    return new Snapshots(clientContext);
  }

  /** Returns the API to check everything that the nodes store. */
  public Scrubs scrubs() {
    return scrubs;
  }

  /** Not for applications: the calls behind the commands for webhooks and bucket events. */
  public WebhookCalls webhooks() {
    return webhooks;
  }

  /** Returns the API for cluster status and membership. */
  public Cluster cluster() {
    return cluster;
  }

  /**
   * Returns the lock with this name and a TTL of {@link Lock#DEFAULT_TTL}, without acquiring it.
   */
  public Lock lock(String name) {
    return new Lock(this, name, Lock.DEFAULT_TTL);
  }

  /**
   * Returns the election with this name and a TTL of {@link Lock#DEFAULT_TTL}, without joining it.
   */
  public Election election(String name) {
    return new Election(this, name, Lock.DEFAULT_TTL);
  }

  /**
   * Opens a watch that resumes automatically after failures.
   *
   * @param request the key, range end and start revision (0 means now); {@code fragment} must be
   *     false
   * @param listener receives each response that has events, in order and one at a time. A revision
   *     arrives in one response unless it has more than 8 MiB of events; then {@code fragment} says
   *     that the next response continues it. If the listener throws a retryable error, such as
   *     NO_LEADER, it receives the same response again
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the request asks for fragments
   */
  public Watch watch(WatchCreateRequest request, Consumer<WatchResponse> listener) {
    if (request.getFragment()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a watch that resumes cannot be fragmented");
    }
    return Watch.open(clientContext, request, listener);
  }

  /**
   * Watches the key or range that a query selects; the query's other options are ignored. See
   * {@link #watch(WatchCreateRequest, Consumer)}.
   *
   * @param startRevision the first revision to deliver. To miss nothing after a read, pass the
   *     read's revision plus one; 0 starts whenever the node receives the request
   */
  public Watch watch(Query keys, long startRevision, Consumer<WatchResponse> listener) {
    RangeRequest range = keys.toRequest();
    return watch(
        WatchCreateRequest.newBuilder()
            .setKey(range.getKey())
            .setRangeEnd(range.getRangeEnd())
            .setStartRevision(startRevision)
            .build(),
        listener);
  }

  /**
   * Closes the connections: cancels running calls, stops renewing leases, and ends watches with
   * STOPPING. Waits for at most two seconds; the client's threads exit soon after.
   */
  @Override
  public void close() {
    leases.close();
    frames.close();
    connection.shutdownNow();
    // Pending tasks still run shortly, find the connections closed, and end.
    timer.shutdown();
    try {
      if (!connection.awaitTermination(2, TimeUnit.SECONDS)) {
        // The channel's own threads finish the work: nothing is left for the caller to do.
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
