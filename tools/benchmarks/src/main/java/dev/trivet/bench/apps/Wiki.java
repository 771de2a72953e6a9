package dev.trivet.bench.apps;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** DokuWiki, with its code, pages, caches and PHP's sessions on the file system. */
final class Wiki implements Application {
  private static final int PAGES = 30;
  private static final int NOTES_PER_VISITOR = 20;

  /** DokuWiki compares the times of a page and its cache in seconds, so faster edits get lost. */
  private static final Duration TIME_BETWEEN_EDITS = Duration.ofSeconds(2);

  /** Debian's hook for its own layout, and the translations and icons, which no request reads. */
  private static final Pattern UNUSED =
      Pattern.compile(
          "\\.htaccess|inc/preload\\.php|.*/lang/(?!en$)[^/]*|lib/plugins/testing|lib/images/fileicons");

  /** The settings and users of a wiki that this machine may run. */
  private static final Pattern LOCAL_SETTINGS =
      Pattern.compile("farm|preload\\.php|local\\..*|.*\\.auth\\.php.*");

  private static final String DATA_DIRECTORIES =
      "pages attic media media_attic media_meta meta cache index locks tmp log sessions";
  private static final String SETTINGS =
      """
      <?php
      $conf['savedir'] = dirname(__DIR__) . '/data';
      $conf['useacl'] = 0;
      $conf['updatecheck'] = 0;
      $conf['dnslookups'] = 0;
      """;
  private static final Pattern HIDDEN_FIELD =
      Pattern.compile("type=\"hidden\" name=\"(\\w+)\" value=\"([^\"]*)\"");

  private final List<Visitor> visitors;

  private Wiki(Replicas replicas, int clients) {
    visitors = IntStream.range(0, clients).mapToObj(i -> new Visitor(replicas, i)).toList();
  }

  /** Puts Debian's directories back into one tree, as container images have it, and starts it. */
  static Wiki install(Replicas replicas, Servers servers, int clients)
      throws IOException, InterruptedException {
    Path root = replicas.root(0);
    FileTrees.copy(Path.of("/usr/share/dokuwiki"), root, UNUSED);
    FileTrees.copy(Path.of("/etc/dokuwiki"), root.resolve("conf"), LOCAL_SETTINGS);
    FileTrees.write(root.resolve("conf/local.php"), SETTINGS.getBytes(UTF_8));
    for (String name : Splitter.on(' ').split(DATA_DIRECTORIES)) {
      Files.createDirectories(root.resolve("data").resolve(name));
    }
    for (int i = 0; i < PAGES; i++) {
      FileTrees.write(
          root.resolve("data/pages/page" + i + ".txt"), text("page" + i, 0).getBytes(UTF_8));
    }
    replicas.startPhp(servers, "data/sessions");
    fillCaches(replicas);
    return new Wiki(replicas, clients);
  }

  /** Renders each page once, and compiles the scripts of the editor on each replica. */
  private static void fillCaches(Replicas replicas) throws IOException, InterruptedException {
    // The first request creates directories and files that all others use.
    new Visitor(replicas, 0).read("page0", 0);
    List<Callable<Response>> requests = new ArrayList<>();
    for (int i = 1; i < PAGES; i++) {
      Visitor visitor = new Visitor(replicas, i);
      String page = "page" + i;
      requests.add(() -> visitor.read(page, 0));
      if (i <= AppLoad.REPLICAS) {
        Visitor author = new Visitor(replicas, i);
        requests.add(() -> author.openEditor("draft-" + page));
      }
    }
    FileTrees.runAll(requests);
  }

  private static String text(String page, int revision) {
    StringBuilder text = new StringBuilder("====== " + page + " ======\n");
    text.append(mark(page, revision)).append("\n\n");
    for (int i = 0; i < 10; i++) {
      text.append("  * Some **words** and [[page").append(i).append("]]\n");
    }
    return text.toString();
  }

  private static String mark(String page, int revision) {
    return "This is revision " + revision + " of " + page + ".";
  }

  @Override
  public void operate(AppRow row, int client) throws IOException {
    Visitor visitor = visitors.get(client);
    boolean isMixed = row == AppRow.WIKI_MIXED;
    int percentile = visitor.nextPercentile();
    if (row == AppRow.WIKI_EDIT || row == AppRow.WIKI_IDLE_EDIT || (isMixed && percentile < 5)) {
      visitor.edit();
      return;
    }
    if (row == AppRow.WIKI_FIRST_VISIT || (isMixed && percentile < 15)) {
      visitor.browser.forgetCookies();
    }
    visitor.read("page" + ThreadLocalRandom.current().nextInt(PAGES), 0);
  }

  private static final class Visitor {
    private record Note(String page, long savedNanos) {}

    private final Browser browser;
    private final int number;

    /** The pages that this visitor has written, oldest first. */
    private final Queue<Note> notes = new ArrayDeque<>();

    private int edits;
    private int percentile;

    Visitor(Replicas replicas, int number) {
      this.browser = new Browser(replicas, number);
      this.number = number;
      this.percentile = number * 17 % 100;
    }

    /** Steps through 0 to 99 evenly. With random draws, a short run's mix would be luck. */
    int nextPercentile() {
      percentile = (percentile + 61) % 100;
      return percentile;
    }

    Response read(String page, int revision) throws IOException {
      return browser.get("/doku.php?id=" + page).requirePage(mark(page, revision));
    }

    Response openEditor(String page) throws IOException {
      return browser.get("/doku.php?do=edit&id=" + page).requirePage("name=\"wikitext\"");
    }

    /** Opens the editor, saves, and reads the page: three requests, each at another replica. */
    void edit() throws IOException {
      int revision = ++edits;
      boolean reuses =
          notes.size() >= NOTES_PER_VISITOR
              && System.nanoTime() - notes.element().savedNanos() > TIME_BETWEEN_EDITS.toNanos();
      String page = reuses ? notes.remove().page() : "note" + number + "-" + revision;
      Map<String, String> form = new HashMap<>();
      HIDDEN_FIELD
          .matcher(openEditor(page).body())
          .results()
          .forEach(field -> form.put(field.group(1), field.group(2)));
      form.remove("do"); // The search form's.
      form.putAll(Map.of("wikitext", text(page, revision), "summary", "", "do[save]", "1"));
      browser.post("/doku.php?id=" + page, form).requireRedirect();
      read(page, revision);
      notes.add(new Note(page, System.nanoTime()));
    }
  }
}
