package dev.trivet.installer.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.client.internal.input.SecretText;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.HostPrograms;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.SecretReader;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.ServerPlan;
import dev.trivet.installer.deployment.StackVariables;
import dev.trivet.installer.deployment.Stacks;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.Users;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.installer.pki.Pem;
import dev.trivet.installer.stack.StackFiles;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.definitions.RecoveryFile;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code trivet swarm install}: from Docker daemons to a healthy cluster with its volume driver.
 */
public final class Installation {
  /**
   * What to install.
   *
   * @param servers addresses, or host names in the swarm; the first three get the nodes
   * @param image empty for the default
   * @param certificateNames DNS names and addresses besides those of the servers
   * @param nodeMemoryBytes 0 for the default of the stack file
   * @param stackDirectory where to write the stack files; null for nowhere
   * @param wantsFirewall whether to close the public interfaces
   * @param dataDisk the mount point of each server's data disk; empty for Docker volumes
   */
  public record Request(
      List<String> servers,
      String image,
      boolean isInsecure,
      List<String> certificateNames,
      long nodeMemoryBytes,
      @Nullable Path stackDirectory,
      boolean wantsFirewall,
      String dataDisk) {}

  /**
   * How to use the installed cluster.
   *
   * @param settings the client configuration
   * @param s3 the file with the S3 key, or null if there is none
   */
  public record Result(
      List<String> endpoints,
      boolean hasTls,
      boolean hasAuthentication,
      Path settings,
      @Nullable Path s3) {}

  private final SwarmSession session;
  private final Steps progress;
  private final Request request;
  private final Stacks stacks;
  private final int wantedS3Port;
  private final RecoveryFile predecessor;

  /**
   * A new cluster gets the secret and the CA of the file, as far as it has them.
   *
   * @param s3Port 0 for the default
   */
  public Installation(
      SwarmSession session,
      StackFiles files,
      Request request,
      int s3Port,
      RecoveryFile predecessor) {
    this.predecessor = predecessor;
    this.wantedS3Port = s3Port;
    this.session = session;
    this.progress = this.session.progress();
    this.request = request;
    this.stacks = new Stacks(this.session, files);
  }

  /** Returns nothing after a dry run. */
  public Optional<Result> run() {
    CertificateAuthority.requireValid(request.certificateNames());
    boolean hasSwarm = session.hasSwarm();
    if (hasSwarm) {
      session.requireManager();
    } else if (request.servers().isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "this server is not in a swarm; to create one, give the addresses of three servers: 'trivet swarm install ADDRESS ADDRESS ADDRESS'");
    }
    Deployment before = hasSwarm ? Deployment.read(session.swarm()) : Deployment.EMPTY;
    int s3Port = before.chooseS3Port(wantedS3Port);
    ServerPlan servers =
        ServerPlan.check(session, before, request.servers(), chooseImage(before), s3Port);

    if (hasSwarm && !progress.isDryRun()) {
      HelperTask.removeAbandoned(session);
    }
    Image image = servers.retainImage();
    DiskPlan disks =
        DiskPlan.check(session, before, servers.nodeServers(), image, request.dataDisk());
    // Before the swarm opens its first port.
    servers.protect(before, image, request.wantsFirewall());
    servers.warnAboutNetwork();
    new Drivers(session).useFixedTag(before, image);
    servers.apply();
    Heartbeat.raise(session);
    disks.apply();
    boolean isNew = before.nodes().isEmpty();
    boolean isSecure = isNew ? !request.isInsecure() : before.hasTls();
    Map<String, String> variables = StackVariables.of(before, image, servers.hosts(), isSecure);
    variables.put(StackVariables.MTU, Integer.toString(servers.mtu()));
    StackVariables.setS3Port(variables, s3Port);
    variables.putAll(disks.variables());
    if (isNew) {
      variables.put(StackVariables.CONFIG, stacks.configName());
      if (request.nodeMemoryBytes() > 0) {
        variables.put(StackVariables.MEMORY, Long.toString(request.nodeMemoryBytes()));
      }
    }
    createSecrets(before, image, servers.hosts(), isSecure, variables);
    if (request.stackDirectory() != null) {
      stacks.write(request.stackDirectory(), isSecure, variables);
    }
    if (progress.isDryRun()) {
      describeRest(before, isSecure);
      return Optional.empty();
    }
    return Optional.of(start(before, image, servers, isSecure, variables));
  }

  private Image chooseImage(Deployment deployment) {
    if (deployment.nodes().isEmpty()) {
      return Image.resolve(session.manager(), request.image());
    }
    Image running = Image.of(deployment.anyNode());
    progress.say(
        "Trivet is deployed with %s; only what is missing is added ('trivet swarm upgrade' changes the image)"
            .formatted(running));
    return running;
  }

  private void createSecrets(
      Deployment before,
      Image image,
      List<String> hosts,
      boolean isSecure,
      Map<String, String> variables) {
    Secrets secrets = new Secrets(session);
    Set<String> existing = before.secrets();
    if (isSecure && before.agent() == null) {
      secrets.ensure(
          Secrets.DRIVER_PASSWORD, existing, "the volume driver's password", Secrets::randomText);
    }
    if (!before.nodes().isEmpty()) {
      return;
    }
    secrets.ensureBytes(
        Secrets.CLUSTER,
        existing,
        "the nodes' shared secret",
        () ->
            predecessor.getClusterSecret().isEmpty()
                ? Secrets.randomText().getBytes(UTF_8)
                : predecessor.getClusterSecret().toByteArray());
    if (!isSecure) {
      return;
    }
    secrets.ensure(Secrets.ROOT_PASSWORD, existing, "root's password", Secrets::randomText);
    if (Secrets.of(Secrets.CA_KEY, existing).isEmpty()
        && !Secrets.of(Secrets.CA, existing).isEmpty()) {
      progress.say("use the operator's certificates: " + variables.get(StackVariables.CERTIFICATE));
      return;
    }
    secrets.ensure(
        Secrets.CA_KEY,
        existing,
        predecessor.getCa().isEmpty() ? "a new CA" : "the former CA",
        () -> {
          if (!predecessor.getCa().isEmpty()) {
            return predecessor.getCa();
          }
          CertificateAuthority.Issued ca = CertificateAuthority.create(Instant.now());
          return ca.certificate() + ca.key();
        });
    String keyName = Secrets.current(Secrets.CA_KEY, existing);
    String ca =
        progress.isDryRun()
            ? ""
            : SecretReader.read(session, image.reference(), List.of(keyName))
                .getOrDefault(keyName, "");
    secrets.ensure(Secrets.CA, existing, "the CA's certificate", () -> Pem.firstCertificate(ca));
    Secrets.Pair pair = Secrets.nextPair(existing);
    List<String> names =
        Stream.of(
                hosts,
                List.copyOf(before.uninstalledNodes().values()),
                Secrets.LOCAL_NAMES,
                request.certificateNames())
            .flatMap(List::stream)
            .toList();
    secrets.store(pair, () -> new CertificateAuthority(ca, ca).issue(names, Instant.now()));
    variables.put(StackVariables.CERTIFICATE, pair.certificate());
    variables.put(StackVariables.KEY, pair.key());
  }

  private void describeRest(Deployment before, boolean isSecure) {
    if (!before.hasFirstNodes()) {
      progress.say("would deploy the nodes as the stack " + Deployment.STACK);
    }
    if (isSecure && before.nodes().isEmpty()) {
      progress.say(
          "would create the users root, volumes and s3 and an S3 key, and enable authentication");
    }
    if (before.agent() == null) {
      progress.say("would deploy the volume driver as the stack " + Deployment.DRIVER_STACK);
    }
    progress.say("would install /usr/local/bin/trivet on the managers");
    progress.say("would write the client configuration to " + session.options().clientDirectory());
  }

  private Result start(
      Deployment before,
      Image image,
      ServerPlan servers,
      boolean isSecure,
      Map<String, String> variables) {
    // Everything is read first: the nodes of an older image are open until this enables
    // authentication.
    Set<String> names = session.swarm().secrets().keySet();
    String caName = variables.getOrDefault(StackVariables.AUTHORITY, "");
    String caKeyName = Secrets.current(Secrets.CA_KEY, names);
    // The nodes' certificates differ after a server was replaced.
    List<String> certificates =
        Stream.concat(
                Stream.of(variables.getOrDefault(StackVariables.CERTIFICATE, "")),
                before.nodes().values().stream()
                    .map(node -> node.secret(Deployment.CERTIFICATE_FILE)))
            .distinct()
            .toList();
    String driverName = variables.getOrDefault(StackVariables.DRIVER_PASSWORD, "");
    String idName = Secrets.current(Secrets.S3_ID, names);
    String keyName = Secrets.current(Secrets.S3_KEY, names);
    Map<String, String> contents =
        SecretReader.read(
            session,
            image.reference(),
            Stream.of(
                    List.of(caName, caKeyName, driverName, idName, keyName),
                    Secrets.of(Secrets.ROOT_PASSWORD, names),
                    certificates)
                .flatMap(List::stream)
                .toList());
    Credentials credentials = Credentials.of(contents, caName, certificates, names);
    // The authentication of a cluster that was deployed by hand is left to its operator.
    boolean managesUsers = isSecure && !credentials.rootPassword().isEmpty();

    try (ClusterConnection cluster = new ClusterConnection(session, servers.hosts(), credentials)) {
      if (!before.hasFirstNodes()) {
        progress.change(
            "deploy the nodes as the stack " + Deployment.STACK,
            () -> stacks.deployNodes(image, isSecure, variables));
      }
      // Before the login, because they may have the votes.
      before
          .uninstalledNodes()
          .forEach((number, host) ->
              NodeAddition.deploy(
                  session,
                  number,
                  host,
                  image,
                  before.labelledDirectory(number).orElse(null),
                  isSecure
                      ? new Secrets(session)
                          .using(
                              new Secrets.Pair(
                                  certificates.getFirst(),
                                  variables.getOrDefault(StackVariables.KEY, "")))
                      : _ -> {}));
      Nodes nodes = new Nodes(session, cluster);
      progress.say("log in to the cluster");
      nodes.awaitFirstLogin();
      Users users = new Users(session, cluster);
      if (managesUsers) {
        users.enableAuthentication(credentials.rootPassword());
      }
      if (before.agent() == null) {
        if (isSecure) {
          users.addDriver(SecretText.trim(contents.getOrDefault(driverName, "")));
        }
        progress.change(
            "deploy the volume driver as the stack " + Deployment.DRIVER_STACK,
            () -> stacks.deployDriver(image, isSecure, variables));
      }
      boolean hasAuthentication = cluster.logIn();
      if (managesUsers) {
        users.markDriver();
      }
      Path settings =
          new ClientConfiguration(session.options().clientDirectory())
              .write(
                  servers.hosts(),
                  credentials.ca(),
                  hasAuthentication ? cluster.login().orElse(null) : null);
      credentials
          .browserCa()
          .ifPresent(ca ->
              progress.say(
                  "wrote the CA for browsers to "
                      + ClientConfiguration.writeBrowserCa(settings, ca)));
      Path s3 = null;
      if (managesUsers) {
        AccessKey key =
            contents.containsKey(idName) && contents.containsKey(keyName)
                ? AccessKey.newBuilder()
                    .setAccessKeyId(contents.get(idName))
                    .setSecretAccessKey(contents.get(keyName))
                    .build()
                : users.addAccessKey();
        s3 =
            ClientConfiguration.writeS3(
                settings,
                servers.hosts().getFirst(),
                before.chooseS3Port(wantedS3Port),
                key.getAccessKeyId(),
                key.getSecretAccessKey());
      }
      if (!Secrets.of(Secrets.CA_KEY, names).isEmpty()) {
        new Secrets(session).removeUnusedCertificates(); // Those of an interrupted run.
      }
      new HostPrograms(session, image).installWrapper();
      List<Integer> numbers = Deployment.read(session.swarm()).numbers();
      numbers.forEach(nodes::awaitRunning);
      nodes.awaitHealthy(numbers);
      progress.say("the cluster is healthy");
      new Drivers(session).await(servers::isChecked);
      servers.warnAboutNetwork(); // Again, because the first warnings have scrolled away.
      return new Result(
          List.of(Deployment.endpointsOf(servers.hosts()).split(",", -1)),
          isSecure,
          hasAuthentication,
          settings,
          s3);
    }
  }
}
