package dev.trivet.cli.output;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import dev.trivet.errors.ErrorCode;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The option {@code -o} and what it means: a table for people; JSON, one message a line, or YAML
 * for programs, both in the form of etcd's JSON gateway (bytes in base64); or the bare values for
 * scripts, one a line.
 */
public final class Output {
  enum Format {
    table,
    json,
    yaml,
    value
  }

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      defaultValue = "table",
      description = "Output format: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  private Format format = Format.table;

  private boolean hasPrinted;

  /** Whether {@link #message} is to be called: for JSON and for YAML. */
  public boolean isJson() {
    return format == Format.json || format == Format.yaml;
  }

  public boolean isValue() {
    return format == Format.value;
  }

  /** Prints the command's result in the requested format. */
  public void show(
      Supplier<? extends MessageOrBuilder> message, Supplier<List<String>> values, Runnable table) {
    switch (format) {
      case json, yaml -> message(message.get());
      case value -> values.get().forEach(this::line);
      case table -> table.run();
    }
  }

  /** Prints a result that is one value, and one line for people. */
  public void result(MessageOrBuilder message, String value, String text) {
    show(() -> message, () -> List.of(value), () -> line(text));
  }

  /** Where tables go. */
  PrintWriter out() {
    return command.commandLine().getOut();
  }

  /** Standard error, for progress and hints. */
  public void hint(String text) {
    command.commandLine().getErr().println(text);
    command.commandLine().getErr().flush();
  }

  public void message(MessageOrBuilder message) {
    String text = json(message);
    if (format == Format.yaml) {
      if (hasPrinted) {
        line("---");
      }
      hasPrinted = true;
      out().print(Yaml.of(text));
      requireWritten(out());
    } else {
      line(text);
    }
  }

  /** A message on one line. */
  static String json(MessageOrBuilder message) {
    try {
      return JsonFormat.printer()
          .preservingProtoFieldNames()
          .omittingInsignificantWhitespace()
          .print(message);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INTERNAL.exception("cannot print the response as JSON", e);
    }
  }

  /** Reports the path at which something now runs. With {@code -o value}, prints only the path. */
  public void place(String what, Path path) {
    result(Structs.of("path", Values.of(path.toString())), path.toString(), what + path);
  }

  /** Reports an action that has no response: an empty object as JSON, and nothing as a value. */
  public void done(String text) {
    switch (format) {
      case json, yaml -> message(Struct.getDefaultInstance());
      case value -> {}
      case table -> line(text);
    }
  }

  /** A line; flushed, as a program may wait for it. */
  public void line(String text) {
    out().println(text);
    requireWritten(out());
  }

  /**
   * Flushes and checks for errors. Writers and System.out only report errors when they are checked,
   * and a writer that wraps System.out does not see its errors.
   *
   * @throws dev.trivet.errors.TrivetException LOCAL_IO if something could not be written, now or
   *     before
   */
  public static void requireWritten(PrintWriter out) {
    boolean hasWriterFailed = out.checkError();
    if (System.out.checkError() && StandardOutput.isPipe()) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot write to standard output: its pipe is closed", new StandardOutput.ClosedPipe());
    }
    if (hasWriterFailed || System.out.checkError()) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot write to standard output: it is closed or its disk is full");
    }
  }

  /** A time in whole seconds. */
  public static Instant time(long millis) {
    return Instant.ofEpochSecond(Math.floorDiv(millis, 1000));
  }

  /** Bytes as text. Invalid UTF-8 shows as the replacement character. */
  public static String text(ByteString bytes) {
    return bytes.toStringUtf8();
  }
}
