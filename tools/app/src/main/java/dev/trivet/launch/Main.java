package dev.trivet.launch;

import dev.trivet.bench.commands.BenchCommand;
import dev.trivet.cli.Cli;
import dev.trivet.cli.swarm.SwarmCommand;
import dev.trivet.demo.DemoCommand;
import dev.trivet.jvm.NativeCrypto;
import dev.trivet.logs.LogProvider;
import dev.trivet.store.NativeLibrary;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine;

/** The distribution's entry point: the client commands, the node and the demo. */
public final class Main {
  /** The commands that encrypt or hash much data, which the quick compiler does slowly. */
  static final List<String> TRANSFERS =
      List.of(
          "backup",
          "blob cat",
          "blob cp",
          "blob sync",
          "bucket import",
          "snapshot",
          "standby follow",
          "swarm adopt",
          "swarm clone",
          "swarm drill",
          "swarm rebuild",
          "swarm restore",
          "volume export",
          "volume files cat",
          "volume files cp",
          "volume files diff",
          "volume files history",
          "volume import");

  private Main() {}

  public static void main(String[] arguments) {
    traceNoBuffers();
    skipOptionalLookups();
    boolean isServe = Cli.isServe(arguments);
    boolean isMount = Set.of("mount", "volume-plugin", "csi").contains(Cli.commandName(arguments));
    if (isServe) {
      shareBuffers();
      NativeLibrary.loadAhead();
      NativeCrypto.install();
      LogProvider.choose();
    } else if (isMount) {
      NativeCrypto.install();
      CompilerPriority.lower();
      Thread.setDefaultUncaughtExceptionHandler(Main::exitIfOutOfMemory);
    }
    // Loading the library takes as long as building the command.
    CompletableFuture<Void> crypto =
        isTransfer(arguments)
            ? CompletableFuture.runAsync(NativeCrypto::install, task -> new Thread(task).start())
            : CompletableFuture.completedFuture(null);
    CommandLine commands = commandLineFor(arguments);
    crypto.join();
    if (!isServe && !isMount) {
      MemoryGuard.install(commands, arguments);
    }
    System.exit(Cli.execute(commands, arguments));
  }

  static boolean isTransfer(String... arguments) {
    String typed = String.join(" ", Cli.commandWords(arguments)) + " ";
    return TRANSFERS.stream().anyMatch(command -> typed.startsWith(command + " "));
  }

  /** The JVM's own flag covers only the heap, not direct buffers or new threads. */
  private static void exitIfOutOfMemory(Thread thread, Throwable failure) {
    try {
      System.err.print("Exception in thread \"" + thread.getName() + "\" ");
      failure.printStackTrace(System.err);
    } finally {
      if (failure instanceof OutOfMemoryError || failure.getCause() instanceof OutOfMemoryError) {
        Runtime.getRuntime().halt(NodeExit.OUT_OF_MEMORY_EXIT_CODE);
      }
    }
  }

  /** The root with every command. */
  static CommandLine all() {
    List<Object> commands = new ArrayList<>(Cli.commands());
    commands.addAll(List.of(new ServeCommand(), new DemoCommand()));
    commands.addAll(LauncherCommands.all());
    commands.addAll(List.of(new SwarmCommand(), new BenchCommand()));
    CommandLine root = Cli.addBelow(Cli.commandLine(commands), "cluster", new RecoverCommand());
    return Cli.addBelow(root, "auth", new ResetRootPasswordCommand());
  }

  static CommandLine commandLineFor(String... arguments) {
    return Cli.commandLineFor(Main::all, arguments);
  }

  /** picocli looks for Groovy and for JDBC's types. A missing class opens every library. */
  static void skipOptionalLookups() {
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java\\.sql\\..*");
  }

  /** As debugging aids, Netty tracks one buffer in a hundred and loads the flight recorder. */
  static void traceNoBuffers() {
    setForNetty("leakDetection.level", "disabled");
    setForNetty("jfr.enabled", "false");
  }

  /**
   * Uses one buffer pool of each kind for all threads. By default Netty has one per two threads,
   * each holding megabytes: 20 MiB in an idle node. Under load a single pool is as fast.
   */
  static void shareBuffers() {
    setForNetty("allocator.numDirectArenas", "1");
    setForNetty("allocator.numHeapArenas", "1");
  }

  /** Sets a property unless the command line did, for both copies of Netty: gRPC's and Ratis's. */
  private static void setForNetty(String name, String value) {
    for (String netty : List.of("io.netty.", "org.apache.ratis.thirdparty.io.netty.")) {
      System.setProperty(netty + name, System.getProperty(netty + name, value));
    }
  }
}
