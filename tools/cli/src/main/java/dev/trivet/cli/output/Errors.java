package dev.trivet.cli.output;

import dev.trivet.cli.settings.Settings;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.cli.ErrorReport;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Reports errors on standard error in two lines: what happened, and what to do next. With {@code -o
 * json} or {@code yaml} it prints one line of JSON with these and further fields. The exit code
 * comes from the error code. A closed pipe is not reported. {@code docs/reference/scripting.md}
 * specifies all of this.
 */
public final class Errors implements IExecutionExceptionHandler, IParameterExceptionHandler {
  /** The option {@code -o}, with its value if that is in the same word. */
  private static final Pattern OUTPUT = Pattern.compile("(?:-o=?|--output(?:=|$))(.*)");

  @Override
  public int handleExecutionException(
      Exception exception, CommandLine commandLine, ParseResult parsed) {
    if (StandardOutput.isCausedByClosedPipe(exception)) {
      return StandardOutput.CLOSED_PIPE_EXIT_CODE;
    }
    TrivetException error = errorOf(exception);
    tell(commandLine.getErr(), error, nextStepOf(exception), isForPrograms(parsed));
    if (error.code() == ErrorCode.INTERNAL) {
      exception.printStackTrace(commandLine.getErr());
      commandLine.getErr().flush();
    }
    return error.code().exitCode();
  }

  /**
   * Reports an error from before a command was found, or after it ended.
   *
   * @param preset the configured output format, used if the arguments name none
   */
  public static int tell(
      PrintWriter err, TrivetException error, String[] arguments, @Nullable String preset) {
    if (StandardOutput.isCausedByClosedPipe(error)) {
      return StandardOutput.CLOSED_PIPE_EXIT_CODE;
    }
    tell(err, error, error.code().nextStep(), isForPrograms(arguments, preset));
    return error.code().exitCode();
  }

  @Override
  public int handleParseException(ParameterException exception, String[] arguments) {
    CommandLine commandLine = exception.getCommandLine();
    UsageError usage = UsageError.of(exception, List.of(arguments));
    String preset =
        commandLine.getDefaultValueProvider() instanceof Settings settings
            ? settings.valueOf("output")
            : null;
    tell(
        commandLine.getErr(),
        ErrorCode.INVALID_ARGUMENT.exception(usage.message(), exception),
        usage.nextStep(),
        isForPrograms(arguments, preset));
    return ErrorCode.INVALID_ARGUMENT.exitCode();
  }

  /** What the user should do about an exception. */
  public static String nextStepOf(Exception exception) {
    return exception instanceof CommandFailure failure
        ? failure.nextStep()
        : errorOf(exception).code().nextStep();
  }

  /** Maps an exception to its error code; INTERNAL for a bug. */
  public static TrivetException errorOf(Exception exception) {
    return switch (exception) {
      case TrivetException known -> known;
      case CommandFailure failure -> failure.error();
      case StatusRuntimeException call -> StatusMapper.of(call, true);
      case InterruptedException _ -> ErrorCode.OUTCOME_UNKNOWN.exception("interrupted");
      case NoSuchFileException file ->
          ErrorCode.NO_ENTRY.exception("no such file: " + file.getFile(), file);
      case IOException file -> ErrorCode.LOCAL_IO.exception(FileErrors.describe(file), file);
      case UncheckedIOException unchecked when unchecked.getCause() != null ->
          errorOf(unchecked.getCause());
      case DirectoryIteratorException listing when listing.getCause() != null ->
          errorOf(listing.getCause());
      case InvalidPathException path ->
          ErrorCode.INVALID_ARGUMENT.exception(
              "'" + path.getInput() + "' cannot be a file's name: " + path.getReason(), path);
      default -> ErrorCode.INTERNAL.exception(exception.toString(), exception);
    };
  }

  private static void tell(
      PrintWriter err, TrivetException error, String next, boolean isForPrograms) {
    // A bug's report needs the exception's name.
    String message =
        error.code() == ErrorCode.INTERNAL
            ? String.valueOf(error.getMessage())
            : FileErrors.messageOf(error);
    if (isForPrograms) {
      err.println(
          Output.json(
              ErrorReport.newBuilder()
                  .setError(error.code().name())
                  .setMessage(message)
                  .setNext(next)
                  .setExitCode(error.code().exitCode())));
    } else {
      // The prefix is for etcd's clients.
      err.println(message.replaceFirst("(^|: )etcdserver: ", "$1"));
      err.println("next: " + next);
    }
    err.flush();
  }

  private static boolean isForPrograms(ParseResult parsed) {
    ParseResult deepest = parsed;
    while (deepest.hasSubcommand()) {
      deepest = deepest.subcommand();
    }
    OptionSpec output = deepest.commandSpec().findOption("--output");
    Output.Format format = output == null ? null : output.getValue();
    return format == Output.Format.json || format == Output.Format.yaml;
  }

  /** The same if no command was parsed, judging by the raw arguments. */
  private static boolean isForPrograms(String[] arguments, @Nullable String preset) {
    String form = preset == null ? "" : preset;
    for (int i = 0; i < arguments.length && !arguments[i].equals("--"); i++) {
      Matcher option = OUTPUT.matcher(arguments[i]);
      if (option.matches()) {
        boolean isNext = option.group(1).isEmpty() && i + 1 < arguments.length;
        form = isNext ? arguments[i + 1] : option.group(1);
      }
    }
    return form.equalsIgnoreCase("json") || form.equalsIgnoreCase("yaml");
  }
}
