package dev.trivet.foreign;

import dev.trivet.testing.TestTier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/**
 * A program that a package brings. Where it is not installed, the tests that need it are skipped
 * and say what to install; where the environment variable {@code CI} is set they fail if Debian has
 * it, so that a check that is meant to be whole cannot leave them out in silence. What Debian does
 * not have is left out there, too; CONTRIBUTING.md says how to install it.
 */
public enum ForeignProgram {
  AWS("aws", "awscli", Source.CONDA_FORGE),
  /** Node.js, in the directory that has the AWS SDK for JavaScript. */
  AWS_SDK_NODE("/opt/s3-clients/bin/node", "s3-clients", Source.CI_INSTALL),
  BUSYBOX("/bin/busybox", "busybox-static"),
  CADDY("caddy", "caddy"),
  CEPH("ceph", "ceph-common"),
  CEPH_MON("ceph-mon", "ceph-mon"),
  CEPH_OSD("ceph-osd", "ceph-osd"),
  CERTUTIL("certutil", "libnss3-tools"),
  CHROMEDRIVER("chromedriver", "chromium-driver"),
  CHROMIUM("chromium", "chromium"),
  COMPOSE("docker-compose5", "docker-compose=5", Source.CONDA_FORGE),
  COMPOSE_1("/usr/bin/docker-compose", "docker-compose"),
  CURL("curl", "curl"),
  DOCKERD("dockerd", "docker.io"),
  DOCKER_REGISTRY("docker-registry", "docker-registry"),
  DOVECOT_IMAP("/usr/lib/dovecot/imap", "dovecot-imapd"),
  ETCD("etcd", "etcd-server"),
  ETCDCTL("etcdctl", "etcd-client"),
  FIO("fio", "fio"),
  GARAGE("garage", "garage", Source.CONDA_FORGE),
  GCC("gcc", "gcc"),
  GIT("git", "git"),
  KUBECTL("kubectl", "kubernetes-client", Source.CONDA_FORGE),
  KUBE_APISERVER("kube-apiserver", "kubernetes-server", Source.CONDA_FORGE),
  KUBE_CONTROLLER_MANAGER("kube-controller-manager", "kubernetes-server", Source.CONDA_FORGE),
  MARIADB("mariadb", "mariadb-client-core"),
  MARIADBD("mariadbd", "mariadb-server-core"),
  MINIO("minio", "minio-server", Source.CONDA_FORGE),
  MINIO_CLIENT("mc", "minio-client", Source.CONDA_FORGE),
  MKFS_EXFAT("mkfs.exfat", "exfatprogs"),
  MMDEBSTRAP("mmdebstrap", "mmdebstrap"),
  MONMAPTOOL("monmaptool", "ceph-base"),
  MOUNT_EXFAT("/sbin/mount.exfat-fuse", "exfat-fuse"),
  OPENSSL("openssl", "openssl"),
  PATRONI("patroni", "patroni"),
  PATRONICTL("patronictl", "patroni"),
  PEBBLE("pebble", "pebble"),
  PHP_CGI("php-cgi", "php-cgi"),
  PK12UTIL("pk12util", "libnss3-tools"),
  PROMETHEUS("prometheus", "prometheus"),
  PROMTOOL("promtool", "prometheus"),
  PSQL("psql", "postgresql-15"),
  /** Debian's python3, for modules of Debian's. */
  PYTHON("python3", "python3"),
  RADOSGW("radosgw", "radosgw"),
  RADOSGW_ADMIN("radosgw-admin", "ceph-common"),
  PROFTPD("proftpd", "proftpd-core proftpd-mod-crypto"),
  RCLONE("rclone", "rclone", Source.CONDA_FORGE),
  RESTIC("restic", "restic"),
  S3CMD("s3cmd", "s3cmd"),
  RSYNC("rsync", "rsync"),
  SEAWEEDFS("weed", "seaweedfs", Source.CONDA_FORGE),
  SETCAP("setcap", "libcap2-bin"),
  SETFACL("setfacl", "acl"),
  SETPRIV("setpriv", "util-linux"),
  SQLITE("sqlite3", "sqlite3"),
  SSHD("sshd", "openssh-server"),
  SSH_KEYGEN("ssh-keygen", "openssh-client"),
  STRACE("strace", "strace"),
  XFS_IO("xfs_io", "xfsprogs"),
  TOFU("tofu", "opentofu", Source.CONDA_FORGE),
  TRAEFIK("traefik", "traefik", Source.CONDA_FORGE);

  private static final List<Path> FOLDERS =
      List.of(
          Path.of("/usr/local/bin"), Path.of("/usr/bin"), Path.of("/bin"), Path.of("/usr/sbin"));

  private final String program;
  private final String packageName;
  private final Source source;

  private enum Source {
    DEBIAN("apt-get install %s"),
    CI_INSTALL("run .ci/install, which installs %s"),
    CONDA_FORGE("micromamba create -p FOLDER -c conda-forge %s, and link it into a folder below");

    private final String command;

    Source(String command) {
      this.command = command;
    }
  }

  ForeignProgram(String program, String debianPackage) {
    this(program, debianPackage, Source.DEBIAN);
  }

  ForeignProgram(String program, String packageName, Source source) {
    this.program = program;
    this.packageName = packageName;
    this.source = source;
  }

  /**
   * The program's path.
   *
   * @throws org.opentest4j.TestAbortedException when it is not installed, which skips the test
   * @throws AssertionError the same where {@code CI} is set and Debian has it, and always in a test
   *     of the default tier
   */
  public Path require() {
    rejectDefaultTier();
    return require(FOLDERS, System.getenv("CI") != null);
  }

  /** Python's path, like {@link #require}, if Debian's package of a module is installed too. */
  public static Path pythonWith(String module) {
    Path python = PYTHON.require();
    Assumptions.assumeTrue(
        System.getenv("CI") != null
            || Files.isDirectory(Path.of("/usr/lib/python3/dist-packages", module)),
        module + " is not installed: apt-get install python3-" + module);
    return python;
  }

  /** For tests that can do without it. */
  public boolean isInstalled() {
    rejectDefaultTier();
    return FOLDERS.stream().anyMatch(folder -> Files.isExecutable(folder.resolve(program)));
  }

  private void rejectDefaultTier() {
    if (TestTier.isDefault()) {
      throw new AssertionError(
          "the default tier needs only the JDK and Maven, so a test that uses %s needs the tag system or long"
              .formatted(program));
    }
  }

  Path require(List<Path> folders, boolean isWholeCheck) {
    for (Path folder : folders) {
      Path path = folder.resolve(program);
      if (Files.isExecutable(path)) {
        return path;
      }
    }
    String text =
        "%s is not installed: %s (looked in %s)"
            .formatted(program, source.command.formatted(packageName), folders);
    if (isWholeCheck && source == Source.DEBIAN) {
      throw new AssertionError(text + "; CI is set, so it may not be left out");
    }
    return Assumptions.abort(text);
  }
}
