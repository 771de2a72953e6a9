package dev.trivet.launch;

import dev.trivet.cli.Cli;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.installer.pki.CertificateAuthority.Issued;
import dev.trivet.jvm.NativeCrypto;
import dev.trivet.local.FreePorts;
import dev.trivet.logs.LogProvider;
import dev.trivet.node.Node;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.NodeTls;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

/**
 * The training run for the AOT cache: three nodes in one process, under a mixed load, and a cluster
 * of one node that uses TLS. The build runs it once with {@code -XX:AOTCacheOutput}, so that later
 * JVMs start with linked classes and method profiles.
 *
 * <p>Arguments: {@code DIR SECONDS [JAVA...]}, where the nodes keep their data in DIR/n1 to n3 and
 * DIR/tls, and delete it at the end. Given a Java command line, the clients run in their own JVM
 * and get their own cache; otherwise they run in this one. If the property {@code
 * trivet.command-classes} names a file, {@link CommandTraining} first lists its classes there.
 */
public final class AotTrainingRun {
  private static final String TLS_NODE = "tls";
  private static final String COMMAND_FILES = "commands";

  /**
   * The lines of a class list that make the JVM link picocli's classes while it writes an archive.
   * Their format is so old that it would then leave them out, with every class that extends one.
   */
  private static final Pattern LINKS_PICOCLI =
      Pattern.compile("^@(cp|lambda-proxy) .*(picocli|dev/trivet/(cli|launch|bench)/)");

  private final List<InitialMember> founders = new ArrayList<>();
  private final Path directory;

  private AotTrainingRun(Path directory) {
    this.directory = directory;
    for (String name : List.of("n1", "n2", "n3")) {
      founders.add(member(name));
    }
  }

  private static InitialMember member(String name) {
    return new InitialMember(
        name,
        new InitialMember.Addresses(FreePorts.address(), FreePorts.address(), FreePorts.address()));
  }

  public static void main(String[] arguments) throws Exception {
    Main.traceNoBuffers();
    LogProvider.choose();
    NativeCrypto.install();
    // Also links the command line classes that a node uses to read its settings.
    var _ = Cli.execute(Main.commandLineFor("serve"), new String[] {"serve", "--print-config"});
    int code = 1;
    try {
      List<String> words = List.of(arguments);
      new AotTrainingRun(Path.of(words.get(0)))
          .run(Long.parseLong(words.get(1)), words.subList(2, words.size()));
      // Done last, so that the compiler learns as much as it can until here.
      CompilerPriority.lower();
      code = 0;
    } catch (Exception e) {
      System.err.println("the training run failed: " + e);
    } finally {
      // Exit even if threads are still running: this is only a training run.
      System.exit(code);
    }
  }

  private void run(long seconds, List<String> java) throws Exception {
    List<Node> nodes = new ArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(founders.size())) {
      List<Future<Node>> starting = new ArrayList<>();
      for (InitialMember initialMember : founders) {
        starting.add(threads.submit(() -> start(initialMember)));
      }
      for (Future<Node> node : starting) {
        nodes.add(node.get());
      }
      // Exercises a restart with existing data.
      nodes.removeLast().close();
      nodes.add(start(founders.getLast()));
      InitialMember single = member(TLS_NODE);
      Path authority = Files.createDirectories(directory.resolve(TLS_NODE)).resolve("ca.pem");
      nodes.add(startWithTls(single, authority));
      trainCommands(
          List.of(
              founders.getFirst().addresses().client(),
              single.addresses().client(),
              authority.toString(),
              directory.resolve(COMMAND_FILES).toString()));
      List<String> arguments =
          new ArrayList<>(
              List.of(
                  Long.toString(seconds),
                  "--tls",
                  single.addresses().client(),
                  authority.toString()));
      founders.forEach(founder -> arguments.add(founder.addresses().client()));
      if (java.isEmpty()) {
        AotTrainingClients.run(arguments);
      } else {
        runProcess(java, AotTrainingClients.class, arguments);
      }
    } finally {
      for (Node node : nodes) {
        node.close();
      }
      for (InitialMember initialMember : founders) {
        Directories.deleteTree(directory.resolve(initialMember.name()));
      }
      Directories.deleteTree(directory.resolve(TLS_NODE));
      Directories.deleteTree(directory.resolve(COMMAND_FILES));
    }
  }

  private static void trainCommands(List<String> arguments)
      throws IOException, InterruptedException {
    String list = System.getProperty("trivet.command-classes", "");
    if (list.isEmpty()) {
      return;
    }
    Path flags = Path.of(System.getProperty("trivet.jvm.args"));
    runProcess(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "@" + flags.resolve("common.args"),
            "@" + flags.resolve("cli.args"),
            "-XX:-UsePerfData",
            "-XX:DumpLoadedClassList=" + list,
            "-cp",
            System.getProperty("java.class.path")),
        CommandTraining.class,
        arguments);
    Path file = Path.of(list);
    Files.write(
        file,
        Files.readAllLines(file).stream().filter(LINKS_PICOCLI.asPredicate().negate()).toList());
  }

  private static void runProcess(List<String> java, Class<?> main, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(java);
    command.add(Cli.WITHOUT_SETTINGS);
    command.add(main.getName());
    command.addAll(arguments);
    int code = new ProcessBuilder(command).inheritIO().start().waitFor();
    if (code != 0) {
      throw new IOException("the training run's clients exited with code " + code);
    }
  }

  /** Writes a new CA's certificate to {@code authority}, and the node's files next to it. */
  private static Node startWithTls(InitialMember member, Path authority)
      throws IOException, InterruptedException {
    Issued ca = CertificateAuthority.create(Instant.now());
    String host = URI.create("//" + member.addresses().client()).getHost();
    Issued node =
        new CertificateAuthority(ca.certificate(), ca.key()).issue(List.of(host), Instant.now());
    Files.writeString(authority, ca.certificate());
    TlsFiles files =
        new TlsFiles(
            Files.writeString(authority.resolveSibling("node.pem"), node.certificate()),
            Files.writeString(authority.resolveSibling("node.key"), node.key()),
            null);
    return start(
        options(member, authority.resolveSibling("data"), List.of(member))
            .with(new NodeTls(Certificates.read(files, InstantSource.system()), null)));
  }

  private Node start(InitialMember member) throws IOException, InterruptedException {
    return start(options(member, directory.resolve(member.name()), founders));
  }

  private static Node start(NodeOptions options) throws IOException, InterruptedException {
    return Node.start(
        options, cause -> System.err.println("a node of the training run failed: " + cause));
  }

  private static NodeOptions options(InitialMember member, Path data, List<InitialMember> all) {
    return new NodeOptions(member.name(), data, member.addresses(), "", ClusterSecret.NONE, all);
  }
}
