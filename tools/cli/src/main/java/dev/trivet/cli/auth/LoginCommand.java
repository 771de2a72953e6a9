package dev.trivet.cli.auth;

import dev.trivet.cli.output.Output;
import dev.trivet.client.Endpoints;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Account;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.pki.Pem;
import dev.trivet.pem.PemFiles;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code trivet login}. It takes nothing from the present settings, which may be another cluster's.
 */
@Command(
    name = "login",
    description =
        "Set up this machine for a cluster: confirm its CA, log in, and save the settings.",
    footer = {
      "Compare the fingerprint with the one that 'trivet swarm status' prints. Only you can read the",
      "saved files. Name several nodes, so that commands work while one is down.",
      "Example: trivet login https://10.0.0.1:2379 --user alice"
    })
public final class LoginCommand implements Callable<Integer> {
  private static final int DEFAULT_PORT = 2379;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Parameters(paramLabel = "URL", arity = "1..*", description = "A node, as https://HOST[:PORT].")
  private List<String> urls = List.of();

  @Option(names = "--user", paramLabel = "NAME", required = true, description = "Your user.")
  private String user = "";

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "Read the password from this file instead of the terminal or standard input.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--fingerprint",
      paramLabel = "SHA256",
      description = "Trust the CA that has this fingerprint, without asking.")
  private String fingerprint = "";

  @Option(names = "--cacert", paramLabel = "FILE", description = "Trust these CAs (PEM) instead.")
  private @Nullable Path authorities;

  @Option(
      names = "--client-dir",
      paramLabel = "DIR",
      description = "Where to save the settings (default: ~/.config/trivet).")
  private @Nullable Path directory;

  @Mixin private final Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Endpoints endpoints = Endpoints.parse(urls.stream().map(LoginCommand::endpointOf).toList());
    if (user.isBlank() || user.contains(":")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--user takes only a name");
    }
    if (authorities != null && !fingerprint.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --fingerprint or --cacert, not both");
    }
    ClientConfiguration files =
        new ClientConfiguration(
            Objects.requireNonNullElseGet(directory, ClientConfiguration::defaultDirectory));
    files.requireOwnLogin();
    List<X509Certificate> trusted =
        authorities == null
            ? confirmedCa(endpoints.addresses().getFirst())
            : PemFiles.certificates(authorities);
    String ca = trusted.stream().map(PemFiles::encode).collect(Collectors.joining());
    Account login = new Account(user.strip(), NewPassword.readPresent(user, passwordFile));
    List<String> roles = logIn(endpoints, ca, login);
    Path settings = files.writeLogin(endpoints.toString(), ca, login);
    output.hint(
        "logged in as %s, with the roles: %s"
            .formatted(login.user(), roles.isEmpty() ? "none" : String.join(", ", roles)));
    output.place("wrote ", settings);
    if (directory != null) {
      output.hint("Give that file to other commands with --config or TRIVET_CONFIG.");
    }
    return 0;
  }

  /** Takes the console's address too. */
  private static String endpointOf(String url) {
    Matcher parts =
        Pattern.compile("(?i)(?:https://)?(\\[[^]]+]|[^/:@]+)(?::(\\d+))?(?:/(?!/).*)?")
            .matcher(url.strip());
    if (!parts.matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a node's URL is https://HOST[:PORT]; without TLS, the password would travel in clear text");
    }
    return "https://"
        + parts.group(1)
        + ":"
        + (parts.group(2) == null ? DEFAULT_PORT : parts.group(2));
  }

  /** Empty for the public CAs. */
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again when there is no terminal.
  private List<X509Certificate> confirmedCa(String address) throws InterruptedException {
    Optional<X509Certificate> offered = OfferedCa.of(address, TIMEOUT);
    if (offered.isEmpty()) {
      if (!fingerprint.isBlank()) {
        throw ErrorCode.CHECK_FAILED.exception(
            address + " does not offer its CA; give that with --cacert");
      }
      output.hint(
          address + " does not offer its CA, so the public ones are tried; --cacert names another");
      return List.of();
    }
    String actual = Pem.fingerprint(offered.get());
    output.hint("The CA of " + address + " has the SHA-256 fingerprint " + actual);
    Console console = System.console();
    if (!fingerprint.isBlank()) {
      if (!digitsOf(fingerprint).equalsIgnoreCase(digitsOf(actual))) {
        throw ErrorCode.CHECK_FAILED.exception(
            "that is not the fingerprint that was given, so no password was sent");
      }
    } else if (console == null || !console.isTerminal()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "there is no terminal to ask on, so give the fingerprint that 'trivet swarm status' prints with --fingerprint");
    } else if (!String.valueOf(
            console.readLine("Does 'trivet swarm status' print the same? [y/N] "))
        .strip()
        .matches("(?i)y|yes")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("not confirmed, so no password was sent");
    }
    return List.of(offered.get());
  }

  /** Also of openssl's "sha256 Fingerprint=AB:CD". */
  private static String digitsOf(String text) {
    return text.substring(text.indexOf('=') + 1).replaceAll("[:\\s]", "");
  }

  /** Returns the user's roles. */
  private static List<String> logIn(Endpoints endpoints, String ca, Account login) {
    TrivetClient.Builder builder =
        TrivetClient.builder(List.of(endpoints.toString()))
            .deadline(TIMEOUT)
            .user(login.user(), login.password());
    try (TrivetClient client = ClusterConnection.trusting(builder, ca).connect()) {
      return client.access().isEnabled() ? client.access().rolesOf(login.user()) : List.of();
    } catch (TrivetException e) {
      throw e.code()
          .exception(
              "user '%s' cannot log in, so nothing was saved: %s"
                  .formatted(login.user(), e.getMessage()),
              e);
    }
  }
}
