package dev.trivet.s3;

import static org.awaitility.Awaitility.await;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import software.amazon.awssdk.services.s3.S3Client;

/** Another project's S3 server, which listens only on loopback and contacts no other host. */
public final class SourceServer implements AutoCloseable {
  /** Garage accepts only keys of this form. */
  static final String KEY_ID = "GK0123456789abcdef01234567";

  static final String SECRET = "0123456789abcdef".repeat(4);

  public enum Kind {
    MINIO,
    GARAGE,
    SEAWEEDFS,
    CEPH
  }

  final String url;
  public final S3Client s3;

  private final String address = FreePorts.address();
  private final Path directory;
  private final List<Process> processes = new ArrayList<>();

  public SourceServer(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    url = "http://" + address;
    s3 = InProcessNode.s3At(url, KEY_ID, SECRET);
    Files.writeString(directory.resolve("secret"), SECRET);
  }

  /** Returns once the server stores objects. */
  public void start(Kind kind) throws IOException, InterruptedException {
    switch (kind) {
      case MINIO -> startMinio();
      case GARAGE -> startGarage();
      case SEAWEEDFS -> startSeaweedFs();
      case CEPH -> startCeph();
    }
    retry(s3::listBuckets);
  }

  /** The options for a backup repository on this server. */
  public String repo(String location) {
    return " --repo %s --repo-endpoint %s --access-key-id %s --secret-key-file %s"
        .formatted(location, url, KEY_ID, directory.resolve("secret"));
  }

  String importCommand(String arguments) {
    return "bucket import %s %s --accept-omissions --access-key-id %s --secret-key-file %s"
        .formatted(url, arguments, KEY_ID, directory.resolve("secret"));
  }

  Duration cpuTime() {
    return processes.stream()
        .map(process -> process.info().totalCpuDuration().orElseThrow())
        .reduce(Duration.ZERO, Duration::plus);
  }

  /** By default, MinIO looks for updates on the internet and opens its console on all addresses. */
  private void startMinio() throws IOException {
    ProcessBuilder minio =
        command(ForeignProgram.MINIO, "server --quiet data --address " + address);
    minio
        .environment()
        .putAll(
            Map.of(
                "MINIO_ROOT_USER", KEY_ID,
                "MINIO_ROOT_PASSWORD", SECRET,
                "MINIO_UPDATE", "off",
                "MINIO_CALLHOME_ENABLE", "off",
                "MINIO_BROWSER", "off"));
    launch(minio);
  }

  /** Runs a command of MinIO's client as the administrator. The server is called {@code old}. */
  void mc(String arguments) throws IOException, InterruptedException {
    ProcessBuilder mc = command(ForeignProgram.MINIO_CLIENT, "--config-dir mc " + arguments);
    mc.environment().put("MC_HOST_old", "http://%s:%s@%s".formatted(KEY_ID, SECRET, address));
    mc.environment().put("MC_UPDATE", "off");
    ChildProcess.run(mc, directory.resolve("command.log"));
  }

  private void startGarage() throws IOException, InterruptedException {
    Files.writeString(
        directory.resolve("garage.toml"),
        """
        metadata_dir = "meta"
        data_dir = "data"
        db_engine = "sqlite"
        replication_factor = 1
        rpc_bind_addr = "%1$s"
        rpc_public_addr = "%1$s"
        rpc_secret = "%2$s"
        [s3_api]
        s3_region = "us-east-1"
        api_bind_addr = "%3$s"
        """
            .formatted(FreePorts.address(), SECRET, address));
    launch(command(ForeignProgram.GARAGE, "-c garage.toml server"));
    retry(() -> garage("status"));
    garage("layout assign -z zone -c 1G " + garage("node id -q").substring(0, 16));
    garage("layout apply --version 1");
    garage("key import --yes -n test " + KEY_ID + " " + SECRET);
    garage("key allow --create-bucket " + KEY_ID);
  }

  private String garage(String arguments) throws IOException, InterruptedException {
    return run(ForeignProgram.GARAGE, "-c garage.toml " + arguments);
  }

  private void startSeaweedFs() throws IOException {
    StringBuilder arguments =
        new StringBuilder(
            "server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false"
                + " -master.volumeSizeLimitMB=64 -volume.max=200 -filer.localSocket=filer.sock"
                + " -s3 -s3.port.iceberg=0 -s3.localSocket=s3.sock");
    for (String service : List.of("master", "volume", "filer", "s3")) {
      String http = service.equals("s3") ? address : FreePorts.address();
      arguments.append(
          " -%1$s.port=%2$s -%1$s.port.grpc=%3$s"
              .formatted(service, port(http), port(FreePorts.address())));
    }
    ProcessBuilder weed = command(ForeignProgram.SEAWEEDFS, arguments.toString());
    weed.environment().putAll(Map.of("AWS_ACCESS_KEY_ID", KEY_ID, "AWS_SECRET_ACCESS_KEY", SECRET));
    launch(weed);
  }

  private static String port(String address) {
    return address.substring(address.indexOf(':') + 1);
  }

  /** One monitor, one storage daemon that keeps its data in memory, and the gateway. */
  private void startCeph() throws IOException, InterruptedException {
    String id = UUID.randomUUID().toString();
    String monitor = "v2:" + FreePorts.address();
    Files.createDirectories(directory.resolve("osd"));
    Files.writeString(
        directory.resolve("ceph.conf"),
        """
        [global]
        fsid = %1$s
        mon host = %2$s
        public addr = 127.0.0.1
        cluster addr = 127.0.0.1
        ms bind msgr1 = false
        ms mon client mode = crc
        auth cluster required = none
        auth service required = none
        auth client required = none
        admin socket =
        run dir = %3$s
        crash dir = %3$s
        log file = %3$s/$name.log
        mon cluster log file = %3$s/cluster.log
        mon data = %3$s/mon
        mon data avail crit = 1
        osd data = %3$s/osd
        rgw data = %3$s
        osd objectstore = memstore
        osd crush chooseleaf type = 0
        osd pool default size = 1
        osd pool default pg num = 1
        osd pool default pgp num = 1
        osd pool default pg autoscale mode = off
        rgw rados pool pg num min = 1
        paxos propose interval = 0.05
        rgw frontends = beast endpoint=%4$s
        rgw thread pool size = 32
        """
            .formatted(id, monitor, directory, address));
    run(ForeignProgram.MONMAPTOOL, "--create --addv a [%s] --fsid %s map".formatted(monitor, id));
    run(ForeignProgram.CEPH_MON, "-c ceph.conf --mkfs -i a --monmap map");
    launch(command(ForeignProgram.CEPH_MON, "-c ceph.conf -f -i a --public-addr " + monitor));
    run(ForeignProgram.CEPH, "-c ceph.conf osd new " + id);
    run(ForeignProgram.CEPH_OSD, "-c ceph.conf -i 0 --mkfs --no-mon-config --osd-uuid " + id);
    launch(command(ForeignProgram.CEPH_OSD, "-c ceph.conf -f -i 0"));
    run(
        ForeignProgram.RADOSGW_ADMIN,
        "-c ceph.conf user create --uid test --display-name test --access-key %s --secret %s"
            .formatted(KEY_ID, SECRET));
    launch(command(ForeignProgram.RADOSGW, "-c ceph.conf -f"));
  }

  private static void retry(Callable<?> action) {
    await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptions()
        .until(() -> action.call() != null);
  }

  /** Spaces separate the arguments. The program sees none of the test's environment. */
  private ProcessBuilder command(ForeignProgram program, String arguments) {
    List<String> words = new ArrayList<>(List.of(arguments.split(" ")));
    words.addFirst(program.require().toString());
    ProcessBuilder command = new ProcessBuilder(words).directory(directory.toFile());
    command.environment().clear();
    command.environment().putAll(Map.of("HOME", directory.toString(), "PATH", "/usr/bin:/bin"));
    return command;
  }

  private String run(ForeignProgram program, String arguments)
      throws IOException, InterruptedException {
    return ChildProcess.run(command(program, arguments), directory.resolve("command.log"));
  }

  private void launch(ProcessBuilder program) throws IOException {
    Path log = directory.resolve("server" + processes.size() + ".log");
    processes.add(program.redirectErrorStream(true).redirectOutput(log.toFile()).start());
  }

  @Override
  public void close() {
    s3.close();
    processes.forEach(Process::destroyForcibly);
    processes.forEach(process -> process.onExit().join());
  }
}
