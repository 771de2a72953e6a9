package dev.trivet.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.openqa.selenium.By;
import org.openqa.selenium.Cookie;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.remote.RemoteWebDriver;

/** Operates the console as a person does, by visible labels. Each step waits for its target. */
final class ConsoleUser {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Finds a control by its label, in the open dialog if there is one. */
  private static final String FIND =
      """
      const [selector, label] = arguments;
      const scope = document.querySelector("dialog[open]") ?? document;
      return [...scope.querySelectorAll(selector)].find((element) =>
        (element.ariaLabel ?? (element.labels?.[0] ?? element).textContent).startsWith(label) &&
        !element.disabled && element.ariaDisabled !== "true") ?? null;
      """;

  private final Browser browser;
  private final RemoteWebDriver driver;
  private final String console;

  /**
   * @param endpoint HOST:PORT, or https://HOST:PORT
   */
  ConsoleUser(Browser browser, String endpoint) {
    this.browser = browser;
    this.driver = browser.driver();
    this.console = (endpoint.contains("://") ? "" : "http://") + endpoint + "/ui/";
  }

  static ConditionFactory eventually() {
    return await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(WebDriverException.class);
  }

  /** Goes to a route, such as {@code keys?prefix=a}. */
  void open(String route) {
    driver.get(console + "#/" + route);
  }

  /** Loads the page again without a session. */
  void forgetSession() {
    open("");
    driver.manage().deleteAllCookies();
    driver.navigate().refresh();
  }

  void logIn(String user, String password) {
    forgetSession();
    logInUntil(user, password, "Recent events");
  }

  /** Tries again, because on a busy machine hashing a password can exceed the node's time limit. */
  void logInUntil(String user, String password, String expected) {
    fill("User", user);
    fill("Password", password);
    eventually()
        .untilAsserted(() -> {
          String page = String.join("", texts("body"));
          if (!page.contains(expected)) {
            driver.findElement(By.cssSelector(".login button")).click();
          }
          assertThat(page).contains(expected);
        });
  }

  /** Clicks the button or link whose label starts with this text. */
  void click(String label) {
    eventually().untilAsserted(() -> find("a, button", label).click());
  }

  void fill(String label, String text) {
    eventually()
        .untilAsserted(() -> {
          WebElement field = find("input, textarea, select", label);
          boolean isSelect = field.getTagName().equals("select");
          field.sendKeys(isSelect ? "" : Keys.chord(Keys.CONTROL, "a") + Keys.DELETE, text);
        });
  }

  void check(String label) {
    eventually().untilAsserted(() -> find("input", label).click());
  }

  /** Submits the dialog with this button, and waits until it has closed. */
  void submit(String label) {
    click(label);
    eventually().untilAsserted(() -> assertThat(texts("dialog")).isEmpty());
  }

  /** Confirms a destructive action, which must be impossible before its name is typed. */
  void confirm(String name, String label) {
    fill("Type ", name + "x");
    assertThat(driver.findElement(By.cssSelector("dialog [type=submit]")).isEnabled()).isFalse();
    fill("Type ", name);
    submit(label);
  }

  String valueOf(String label) {
    eventually().untilAsserted(() -> find("input, textarea", label));
    return Objects.requireNonNull(find("input, textarea", label).getDomProperty("value"));
  }

  void upload(Path... files) {
    String paths = Stream.of(files).map(Path::toString).collect(Collectors.joining("\n"));
    eventually()
        .untilAsserted(() -> driver.findElement(By.cssSelector("[type=file]")).sendKeys(paths));
  }

  /** Holds back the page's requests whose address has this text, as a slow network does. */
  void holdRequests(String part) {
    driver.executeScript(
        """
        const [part] = arguments;
        const released = new Promise((resolve) => (window.release = resolve));
        const [{ fetch }, { open, send }] = [window, XMLHttpRequest.prototype];
        const turnOf = async (url) => url.includes(part) && released;
        window.fetch = (url, options) => turnOf(url).then(() => fetch(url, options));
        XMLHttpRequest.prototype.open = function (method, url) {
          open.call(this, method, url);
          this.send = (body) => turnOf(url).then(() => send.call(this, body));
        };
        """,
        part);
  }

  /** Lets the page's requests whose body has this text fail, until {@link #releaseRequests}. */
  void failRequests(String part) {
    driver.executeScript(
        """
        const [part] = arguments;
        const { fetch } = window;
        window.release = () => (window.fetch = fetch);
        window.fetch = (url, options) =>
          options?.body?.includes(part) ? Promise.reject(new TypeError()) : fetch(url, options);
        """,
        part);
  }

  /** Gives the page this JSON for a call, until {@link #releaseRequests}. */
  void replaceResponses(String call, String json) {
    driver.executeScript(
        """
        const [call, json] = arguments;
        const { fetch } = window;
        window.release = () => (window.fetch = fetch);
        window.fetch = async (url, options) => url.endsWith(call) ? new Response(json) : fetch(url, options);
        """,
        call,
        json);
  }

  void goBack() {
    driver.navigate().back();
  }

  void releaseRequests() {
    driver.executeScript("window.release()");
  }

  /** Everything that the page holds, also what is hidden, and its address. */
  String contents() {
    return driver.getCurrentUrl() + driver.getPageSource();
  }

  /** The session's cookie, as the value of a request's header. */
  String cookie() {
    Cookie cookie = driver.manage().getCookies().iterator().next();
    return cookie.getName() + "=" + cookie.getValue();
  }

  /** Lets bash split a command that the page shows into the arguments of {@code trivet}. */
  static String[] argumentsOf(String command) throws IOException, InterruptedException {
    Process shell =
        new ProcessBuilder("bash", "-c", "trivet() { printf '%s\\0' \"$@\"; }; " + command)
            .redirectErrorStream(true)
            .start();
    String words = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(shell.waitFor()).as(words).isZero();
    return words.split("\0");
  }

  /** Clicks a link, and returns the content of the file that the browser saves. */
  byte[] download(String label) throws IOException {
    click(label);
    Path saved = eventually().until(this::savedFiles, files -> files.size() == 1).getFirst();
    byte[] content = Files.readAllBytes(saved);
    Files.delete(saved);
    return content;
  }

  /** Empty while a download is in progress. */
  private List<Path> savedFiles() throws IOException {
    try (Stream<Path> listing = Files.list(browser.downloads())) {
      List<Path> files = listing.toList();
      boolean isPartial =
          files.stream()
              .anyMatch(file -> file.toString().matches(".*(crdownload|Chromium\\.\\w+)"));
      return isPartial ? List.of() : files;
    }
  }

  void sees(String... texts) {
    eventually().untilAsserted(() -> assertThat(String.join("", texts("body"))).contains(texts));
  }

  /** Waits until the first column of the page's first table has exactly these names. */
  void seesRows(String... names) {
    eventually().untilAsserted(() -> assertThat(rows()).containsExactly(names));
  }

  List<String> rows() {
    return texts(".card:first-of-type td:first-child .name:not(.muted .name)");
  }

  /** The rendered text of the elements that match a CSS selector. */
  List<String> texts(String selector) {
    String script = "return [...document.querySelectorAll(arguments[0])].map((e) => e.innerText)";
    return ((List<?>) Objects.requireNonNull(driver.executeScript(script, selector)))
        .stream().map(String::valueOf).toList();
  }

  /**
   * Checks that the loaded page and its dialog fit a phone. With {@code -Dtrivet.screenshots=DIR},
   * also saves light, dark and phone-sized pictures of it.
   */
  void checksLayout(String name) throws IOException, InterruptedException {
    eventually().until(() -> texts(".spinner").isEmpty());
    browser.setViewport(375, 900);
    screenshot(name + "-phone", "light");
    Object fits =
        driver.executeScript(
            "return [document.documentElement, ...document.querySelectorAll('.card, dialog')]"
                + ".every((e) => e.scrollWidth <= e.clientWidth)");
    browser.setViewport(1280, 900);
    screenshot(name + "-dark", "dark");
    screenshot(name + "-light", "light");
    assertThat(fits).as("%s fits a phone", name).isEqualTo(true);
  }

  private void screenshot(String name, String theme) throws IOException {
    String directory = System.getProperty("trivet.screenshots");
    if (directory != null) {
      driver.executeScript("document.documentElement.dataset.theme = arguments[0]", theme);
      Files.write(
          Files.createDirectories(Path.of(directory)).resolve(name + ".png"),
          driver.getScreenshotAs(OutputType.BYTES));
    }
  }

  /** Uncaught exceptions, policy violations and missing files since the last call. */
  List<String> browserErrors() {
    return driver.manage().logs().get("browser").getAll().stream()
        .map(LogEntry::getMessage)
        // The browser also logs each call that the API rejects.
        .filter(message ->
            !message.matches(".*/ui/(api|activity|login|download|upload).* Failed to load.*"))
        .toList();
  }

  private WebElement find(String selector, String label) {
    Object found = driver.executeScript(FIND, selector, label);
    if (found instanceof WebElement element) {
      return element;
    }
    throw new AssertionError("nothing is labelled '" + label + "' in: " + texts("body"));
  }
}
