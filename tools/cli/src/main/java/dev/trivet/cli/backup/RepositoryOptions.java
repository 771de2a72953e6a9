package dev.trivet.cli.backup;

import dev.trivet.backup.format.Retries;
import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.repository.RateLimit;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.sftp.SftpLocation;
import dev.trivet.backup.sftp.SftpStorage;
import dev.trivet.backup.sftp.SshCredentials;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.S3Storage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.options.S3KeyOptions;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.Durations;
import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.ScheduledRepository;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that locate and unlock a repository. */
public final class RepositoryOptions {
  /** The next step for a user who has named no repository. */
  public static final String HOW_TO_GIVE =
      "give --repo, or for that of 'trivet swarm backup' add '--schedule default' or run '. ~/.config/trivet/backup.env'";

  private static final int MIN_KEY_CHARS = 16;
  private static final Pattern S3 =
      Pattern.compile("(?i:s3)://([A-Za-z0-9][A-Za-z0-9._-]*)(?:/+(.*?))?/*");
  private static final Pattern SHARE = Pattern.compile("//([^/]+)/.+");

  @Option(
      names = "--repo",
      paramLabel = "LOCATION",
      description = "DIR, s3://BUCKET/PREFIX or sftp://USER@HOST[:PORT]/PATH.")
  private String location = "";

  @Option(
      names = "--schedule",
      paramLabel = "NAME",
      description = "Instead, that of this schedule of 'swarm backup', such as 'default'.")
  private String schedule = "";

  @Option(
      names = "--repo-key-file",
      paramLabel = "FILE",
      description = "A file with the repository's encryption key, of at least 16 characters.")
  private @Nullable Path keyFile;

  @Option(
      names = "--repo-endpoint",
      paramLabel = "URL",
      description = "The S3 server of an s3:// repository, such as https://s3.example.com.")
  private String endpoint = "";

  @Option(
      names = "--repo-bandwidth",
      paramLabel = "SIZE",
      description = "Transfer at most this many bytes per second on average, such as 20m.")
  private String bandwidth = "0";

  @Option(
      names = "--repo-lock-wait",
      paramLabel = "WAIT",
      defaultValue = "1h",
      description =
          "How long to wait for a prune, or a prune for others (default: ${DEFAULT-VALUE}).")
  private String lockWait = "";

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec = CommandSpec.create();

  @Mixin private final SshOptions ssh = new SshOptions();
  @Mixin private final S3KeyOptions accessKey = new S3KeyOptions();

  /** A storage is created before the progress of its repository, but writes only afterwards. */
  private volatile Consumer<String> notes = _ -> {};

  /** The options of {@code --schedule}, once they have been read. */
  private @Nullable RepositoryOptions scheduled;

  /** Picocli fills a mixin only as a part of a command. */
  private static final class Holder {
    @Mixin final RepositoryOptions repo = new RepositoryOptions();
  }

  public boolean namesSchedule() {
    return !schedule.isBlank();
  }

  /** {@link ScheduleNames#DEFAULT} if none is named. */
  public String scheduleName() {
    if (namesSchedule() && spec.commandLine().getParseResult().hasMatchedOption("--repo")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --repo or --schedule, not both");
    }
    return ScheduleNames.parse(schedule);
  }

  /** A schedule's options replace those of the environment, which may be another repository's. */
  private synchronized RepositoryOptions scheduled() {
    if (scheduled == null) {
      List<String> saved =
          ScheduledRepository.readOptions(ClientConfiguration.defaultDirectory(), scheduleName());
      scheduled = CommandLine.populateCommand(new Holder(), saved.toArray(String[]::new)).repo;
      scheduled.bandwidth = bandwidth;
      scheduled.lockWait = lockWait;
    }
    return scheduled;
  }

  /** Prints a repository's warning on standard error. */
  public void note(String text) {
    spec.commandLine().getErr().println(text);
    spec.commandLine().getErr().flush();
  }

  public boolean isGiven() {
    return !location.strip().isEmpty() || namesSchedule();
  }

  public boolean hasKey() {
    return namesSchedule() ? scheduled().hasKey() : keyFile != null;
  }

  /** Takes this file as if it had been given. */
  public void useKeyFile(Path file) {
    keyFile = file;
  }

  /** Works with the repository, and shows the progress meanwhile. */
  public <T> T use(Output output, Function<Repository, T> work) {
    try (Storage storage = storage();
        ProgressBar progress = new ProgressBar(output)) {
      return work.apply(Repository.open(storage, options(progress)));
    }
  }

  /** The caller closes it. */
  public Storage storage() {
    if (namesSchedule()) {
      return scheduled().storage();
    }
    String text = location.strip();
    if (SftpLocation.isUrl(text)) {
      return new SftpStorage(
          SftpLocation.parse(text), ssh.credentials(), note -> notes.accept(note));
    }
    Matcher s3 = S3.matcher(text);
    if (s3.matches()) {
      String prefix = s3.group(2) == null || s3.group(2).isEmpty() ? "" : s3.group(2) + "/";
      URI uri = endpointUri();
      return new S3Storage(
          accessKey.key().at(uri),
          s3.group(1),
          prefix,
          new Retries(Retries.Limits.DEFAULT, note -> notes.accept(note)));
    }
    if (text.isEmpty()) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              "no repository: neither --repo nor TRIVET_REPO is set"),
          HOW_TO_GIVE);
    }
    if (text.matches("(?i)(s3:|[a-z][a-z0-9+.-]*://).*")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--repo must be a directory, s3://BUCKET/PREFIX or sftp://USER@HOST/PATH, got '"
              + text
              + "'");
    }
    if (looksRemote(text)) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              "--repo must be a directory, s3://BUCKET/PREFIX or sftp://USER@HOST/PATH, but '%s' looks like another machine%s"
                  .formatted(
                      text,
                      Files.isRegularFile(Path.of(text, "config"))
                          ? "; earlier backups went to the local directory "
                              + Path.of(text).toAbsolutePath()
                          : "")),
          "write it as sftp://USER@HOST/PATH, or mount it (NFS, SMB) and give the mount point;"
              + " for a local directory of this name, put ./ before it");
    }
    return new DirectoryStorage(Path.of(text));
  }

  /** A colon before the first slash, as for scp, restic and rclone, or the name of an SMB share. */
  public static boolean looksRemote(String location) {
    Matcher share = SHARE.matcher(location);
    // A script that joins two paths may also produce two leading slashes.
    return share.matches()
        ? !Files.isDirectory(Path.of("/", share.group(1)))
        : location.startsWith("\\\\") || location.matches("(?s)[^/]*:.*");
  }

  private URI endpointUri() {
    String text = endpoint.strip();
    String problem =
        "an s3:// repository needs --repo-endpoint http[s]://HOST[:PORT], got '" + text + "'";
    try {
      URI uri = new URI(text.replaceAll("/+$", ""));
      if (!List.of("http", "https").contains(String.valueOf(uri.getScheme()))
          || uri.getHost() == null
          || uri.getPort() > 65_535) {
        throw ErrorCode.INVALID_ARGUMENT.exception(problem);
      }
      return uri;
    } catch (URISyntaxException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(problem, e);
    }
  }

  /** Passes these options on to a command that runs on another machine. */
  public ServiceCommand forService(List<String> command) {
    if (namesSchedule()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a service needs --repo, not --schedule; 'trivet swarm backup' takes a schedule as --name");
    }
    String text = location.strip();
    List<String> arguments = new ArrayList<>(command);
    arguments.addAll(
        List.of("--repo=" + text, "--repo-bandwidth=" + bandwidth, "--repo-lock-wait=" + lockWait));
    Map<String, String> files = new TreeMap<>();
    files.put("repo-key-file", keyFile == null ? "" : passphrase(keyFile));
    if (SftpLocation.isUrl(text)) {
      SshCredentials credentials = ssh.credentials();
      files.put("repo-known-hosts", credentials.knownHosts());
      files.put("repo-ssh-key", credentials.privateKey());
      files.put("repo-ssh-password-file", credentials.password());
    } else if (S3.matcher(text).matches()) {
      S3KeyOptions.Key key = accessKey.key();
      if (!key.sessionToken().isEmpty()) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "a service needs a permanent access key, and AWS_SESSION_TOKEN marks this one as temporary");
      }
      arguments.addAll(
          List.of(
              "--repo-endpoint=" + endpointUri(),
              "--region=" + key.region(),
              "--access-key-id=" + key.id()));
      files.put("secret-key-file", key.secret());
    } else {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a service may run on any server, so --repo must be s3://BUCKET/PREFIX or sftp://USER@HOST/PATH");
    }
    files.values().removeIf(String::isEmpty);
    return new ServiceCommand(arguments, files);
  }

  public Repository.Options options(Progress progress) {
    if (namesSchedule()) {
      return scheduled().options(progress);
    }
    notes = progress::note;
    RateLimit limit = new RateLimit(Quantities.rate("--repo-bandwidth", bandwidth, progress::note));
    return new Repository.Options(
        keyFile == null ? null : passphrase(keyFile), limit, Durations.parse(lockWait), progress);
  }

  /** Text is used without the white space at its ends; any other content as hexadecimal digits. */
  public static String passphrase(Path file) {
    byte[] bytes;
    try {
      bytes = TextInput.bytesOf(file);
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read the key file " + file + ": " + FileErrors.reason(e), e);
    }
    String passphrase;
    try {
      passphrase = SecretText.trim(SecretText.decode(bytes));
    } catch (CharacterCodingException _) {
      passphrase = HexFormat.of().formatHex(bytes);
    }
    if (passphrase.length() < MIN_KEY_CHARS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the key in %s has fewer than %d characters; 'head -c 32 /dev/urandom | base64' makes one"
              .formatted(file, MIN_KEY_CHARS));
    }
    return passphrase;
  }
}
