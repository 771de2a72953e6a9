package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.s3.ScriptedSource.Dialect;
import dev.trivet.s3.ScriptedSource.Reply;
import dev.trivet.s3.ScriptedSource.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code bucket import} ends with 0 only if it has copied every key, however the source lists. */
@Tag("system")
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ImportListingsTest {
  private static final List<String> ODD_PREFIXES =
      List.of("https%3A%2F%2F", "50% off ", "c++ ", "c++/", "1%25/", "ü😀/", "../", "\u0001<&");

  private final InProcessNode node;
  private ScriptedSource source;
  private int buckets;

  ImportListingsTest(@TempDir Path directory) throws IOException {
    node = new InProcessNode(directory);
  }

  @BeforeEach
  void start() throws IOException {
    source = new ScriptedSource();
    buckets++;
  }

  @AfterEach
  void stopSource() {
    source.close();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void oddKeysMayEndPagesWhetherOrNotMarkersAreEncoded() {
    for (String prefix : ODD_PREFIXES) {
      fill(prefix, 5);
    }

    for (Dialect dialect : Dialect.values()) {
      source.dialect = dialect;
      // Any listing that went astray would add a line.
      assertThat(run(0, "--dry-run").lines().filter(line -> !line.matches("would .*|.* so far")))
          .as("%s", dialect)
          .singleElement()
          .asString()
          .contains(": 40 copied");
    }
    source.dialect = Dialect.CEPH;
    assertThat(run(0, "")).contains(": 40 copied");
    assertThat(node.run(0, "bucket inspect " + bucket())).containsPattern("(blobs|objects) +40 ");
  }

  @Test
  void whatOneListingSkipsIsCopiedInItsOrder() throws IOException {
    fill("key", 3);
    fill("other", 3);
    source.put("key2", 2, "second");
    source.put("key2", 1, "third");
    source.listed =
        (request, rest) ->
            isPlain(request) && !request.marker().isEmpty() ? rest.stream().skip(1).toList() : rest;

    assertThat(run(0, "")).contains(": 8 copied", "skipped 1 of its keys");
    assertThat(node.read(bucket(), "key2")).asString().isEqualTo("third");
    assertThat(run(0, "--delete")).contains(": 0 copied", "8 unchanged", "0 deleted");
  }

  @Test
  void aKeyThatOnlyOneListingShowsIsCopiedButTheImportFails() throws IOException {
    fill("key", 3);
    source.listed =
        (request, rest) ->
            request.has("versions") && !request.has("prefix")
                ? rest.stream().filter(each -> !each.key().equals("key1")).toList()
                : rest;

    assertThat(run(1, "")).contains("may be incomplete", "'key1'");
    assertThat(node.read(bucket(), "key1")).asString().isEqualTo("key1");
  }

  @Test
  void anObjectWhoseVersionIsNeverListedFails() {
    fill("key", 2);
    source.listed = (request, rest) -> request.has("versions") ? List.of() : rest;

    assertThat(run(1, "")).contains("key0: the source has this object", "2 failed");
  }

  @Test
  void aSourceThatSkipsAfterEveryMarkerFailsWithOrWithoutVersions() {
    fill("key", 10);
    source.listed =
        (request, rest) -> request.marker().isEmpty() ? rest : rest.stream().skip(2).toList();

    assertThat(run(1, "--dry-run")).contains("may be incomplete");
    source.hasVersions = false;
    assertThat(run(1, "--dry-run")).contains("may be incomplete");
  }

  @Test
  void aListingThatClaimsToEndEarlyFails() {
    fill("key", 10);
    source.hasVersions = false;
    source.listed = (_, rest) -> rest.stream().limit(4).toList();

    assertThat(run(1, "--dry-run")).contains("may be incomplete", "10 copied");
  }

  @Test
  void pagesThatRepeatOrGoRoundEndTheImport() {
    fill("key", 10);
    source.listed = (_, _) -> source.versions;
    assertThat(run(1, "")).contains("does not advance", "0 copied");

    source.listed = (_, rest) -> rest.size() > 4 ? rest : source.versions;
    assertThat(run(1, "")).contains("does not advance", "0 copied");

    AtomicInteger tokens = new AtomicInteger();
    source.hasVersions = false;
    source.override =
        request ->
            request.isListing()
                ? Reply.of(
                    200,
                    "<R><IsTruncated>true</IsTruncated><Contents><Key>k</Key></Contents>"
                        + "<NextContinuationToken>%d</NextContinuationToken></R>"
                            .formatted(tokens.incrementAndGet()))
                : null;
    assertThat(run(1, "")).contains("does not advance", "0 copied");
  }

  @Test
  void aServerThatAcceptsOnlyItsOwnTokensIsListedCompletely() {
    fill("key", 10);
    source.hasVersions = false;
    source.listed = (request, rest) -> request.has("start-after") ? source.versions : rest;

    assertThat(run(0, "--dry-run")).contains(": 10 copied").doesNotContain("listing of");
  }

  @Test
  void writesAndDeletionsDuringTheImportAreNoFailures() throws IOException {
    fill("key", 4);
    source.hasVersions = false;
    AtomicInteger walks = new AtomicInteger();
    AtomicBoolean isRewritten = new AtomicBoolean();
    source.override =
        request -> {
          if (request.has("delimiter") && !request.has("prefix") && request.marker().isEmpty()) {
            source.put("new" + walks.incrementAndGet(), -1, "new");
            source.versions.removeIf(each -> each.key().equals("key0"));
          } else if (request.key().equals("key1")) {
            source.versions.removeIf(each -> each.key().equals("key1"));
          } else if (request.key().equals("key2") && !isRewritten.getAndSet(true)) {
            source.put("key2", -1, "rewritten");
          }
          return null;
        };

    assertThat(run(0, ""))
        .contains("changed during the import, at 5 of its keys")
        .doesNotContain("skip");
    assertThat(node.run(0, "blob ls " + bucket() + " -o value").lines())
        .containsExactly("key2", "key3", "new1", "new2");
    assertThat(node.read(bucket(), "key2")).asString().isEqualTo("rewritten");
  }

  @Test
  void aKeyThatIsListedUnderAWrongNameDoesNotPassAsDeleted() {
    source.hasVersions = false;
    source.override =
        request ->
            request.isListing() && !request.has("prefix")
                ? Reply.of(
                    200,
                    "<R><IsTruncated>false</IsTruncated><Contents><Key>a%20b</Key></Contents></R>")
                : null;

    assertThat(run(1, "")).contains("a%20b: the source has listed it, but has no such key");
  }

  @Test
  void nothingIsDeletedThatTheListingsOnlySkip() {
    fill("key", 2);
    source.put("key0", 1, "second");
    run(0, "");
    source.listed =
        (request, rest) ->
            request.has("prefix")
                ? rest
                : rest.stream().filter(each -> each.id().equals("v1")).toList();

    assertThat(run(1, "--delete")).contains("may be incomplete", "3 unchanged", "0 deleted");
  }

  private static boolean isPlain(Request request) {
    return request.has("versions") && !request.has("delimiter");
  }

  private void fill(String prefix, int count) {
    for (int number = 0; number < count; number++) {
      source.put(prefix + number, 3, prefix + number);
    }
  }

  private String bucket() {
    return "bucket" + buckets;
  }

  private String run(int code, String options) {
    return node.run(code, node.importCommand(source.url(), bucket() + " " + options));
  }
}
