package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.ObjectLock;
import dev.trivet.proto.blobs.ObjectOperation;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.StoragePermission;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Managing buckets and objects in a browser, with TLS and authentication. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleBucketsIT {
  private static final String MARKUP = "<img src=x>\"'&amp;#?%20+";

  private final SecureConsole console;
  private final TrivetClient root;
  private ConsoleUser user;

  ConsoleBucketsIT(@TempDir Path directory) throws Exception {
    console = new SecureConsole(directory);
    root = console.root();
  }

  @AfterAll
  void stop() {
    console.close();
  }

  @BeforeEach
  void logIn() {
    user = console.as("root");
  }

  @AfterEach
  void noScriptFailedAndNoTextBecameMarkup() {
    assertThat(user.browserErrors()).isEmpty();
    assertThat(user.texts("main img")).isEmpty();
  }

  @Test
  void aDeletedObjectIsFoundAndOneOfItsVersionsIsRestored() throws Exception {
    createVersioned("history");
    String key = "docs/" + MARKUP;
    ObjectAttributes.Builder attributes =
        ObjectAttributes.newBuilder()
            .setContentType("text/html")
            .putTags("team", "<img src=tag>")
            .putMetadata("author", "<img src=metadata>");
    String first = Manifests.versionId(put("history", key, "first", attributes));
    String second = Manifests.versionId(put("history", key, "second"));
    put("history", key + ".bak", "a longer key");
    root.blobs().delete("history", key);

    user.open("bucket?name=history&folder=docs/");
    user.seesRows(MARKUP + ".bak");
    user.click("Show deleted");
    user.seesRows(MARKUP, MARKUP + ".bak");
    user.checksLayout("bucket-deleted");
    user.click(MARKUP);
    user.sees("This object does not exist", "Delete marker");
    assertThat(user.download("Download version " + second)).asString(UTF_8).isEqualTo("second");
    user.click("Restore version " + first);
    user.submit("Restore");

    assertThat(contentOf("history", key)).isEqualTo("first");
    user.sees("text/html", "team: <img src=tag>", "author: <img src=metadata>", "SHA-256");
    user.checksLayout("object");

    user.click("Delete version " + second);
    user.confirm(MARKUP, "Delete");
    assertThat(versionIds("history")).hasSize(4).contains(first).doesNotContain(second);

    user.click("Delete");
    user.check("Also delete all versions");
    user.confirm(MARKUP, "Delete");
    assertThat(versionIds("history")).hasSize(1);
    assertThat(contentOf("history", key + ".bak")).isEqualTo("a longer key");
  }

  @Test
  void aFolderIsCreatedSortedAcrossPagesAndDeletedWithoutItsNeighbours() throws Exception {
    root.blobs().createBucket("tree");
    put("tree", "logs.txt", "stays");
    put("tree", "logs2/a", "stays");
    user.open("bucket?name=tree");
    user.click("New folder");
    user.fill("Name", "logs2");
    user.click("Create");
    user.sees("The folder logs2 exists already.");
    user.fill("Name", " /logs/ ");
    user.submit("Create");
    user.sees("No objects");
    assertThat(contentOf("tree", "logs/")).isEmpty();

    for (int batch = 0; batch < 2; batch++) {
      ObjectTransaction.Builder puts = ObjectTransaction.newBuilder();
      for (int i = batch * 110; i < (batch + 1) * 110; i++) {
        puts.addOperations(
            operation(
                "tree", "logs/%03d".formatted(i), "x".repeat(i), ObjectAttributes.newBuilder()));
      }
      root.blobs().transact(puts.build());
    }
    user.click("tree");
    user.click("logs/");
    user.sees("Page 1");
    user.click("Sort by Size");
    eventually().untilAsserted(() -> assertThat(user.rows()).hasSize(50).startsWith("219", "218"));
    user.check("Select 219");
    user.check("Select 217");
    user.checksLayout("bucket");
    user.click("Delete selected");
    user.confirm("2 items", "Delete");
    eventually().untilAsserted(() -> assertThat(user.rows()).startsWith("218", "216"));

    user.open("bucket?name=tree");
    user.click("Delete logs/");
    user.confirm("logs/", "Delete");
    user.sees("Deleted 219 objects.");
    assertThat(bucket("tree").getObjectCount()).isEqualTo(2);
    assertThat(contentOf("tree", "logs2/a")).isEqualTo("stays");
  }

  @Test
  void aLockedVersionSurvivesItsFolderAndIsNamed() {
    createVersioned("vault");
    root.blobs()
        .updateBucket(
            UpdateBucket.newBuilder()
                .setBucket("vault")
                .setObjectLock(ObjectLock.getDefaultInstance())
                .build());
    put("vault", "a/free", "1");
    put("vault", "a/free", "2");
    Manifest held = put("vault", "a/held", "3", ObjectAttributes.newBuilder().setLegalHold(true));

    user.open("bucket?name=vault");
    user.click("Delete a/");
    user.check("Also delete all versions");
    user.fill("Type ", "a/");
    user.click("Delete");

    user.sees("Deleted 2 versions, 1 failed", "a/held", "Object lock protects this version");
    assertThat(versionIds("vault")).containsExactly(Manifests.versionId(held));
  }

  @Test
  void settingsAreChangedByRootAndOnlyShownToAReader() throws Exception {
    root.blobs().createBucket("site");
    put("site", "index.html", "hello");
    user.open("bucket?name=site");
    user.click("Settings");
    user.click("Enable versioning");
    user.submit("Enable");
    user.click("Set quota");
    user.fill("Quota", "500");
    user.click("Save");
    user.sees("a quota of only 500 bytes");
    user.fill("Quota", "500 MB");
    user.submit("Save");
    assertThat(bucket("site").getVersioning()).isEqualTo(Versioning.ENABLED);
    assertThat(bucket("site").getQuotaBytes()).isEqualTo(500L << 20);

    user.click("Add rule");
    user.fill("Name", MARKUP);
    user.click("Save");
    user.sees("A rule needs at least one action");
    user.fill("Objects after", "30");
    user.click("Save");
    user.sees("This rule expires every object of the bucket");
    user.checksLayout("lifecycle-rule");
    user.fill("Prefix", "tmp/");
    user.fill("Tags", "kind = log,");
    user.submit("Save");
    user.click("Edit rule");
    user.fill("Old versions after", "7");
    user.submit("Save");
    user.sees(MARKUP, "Prefix tmp/", "Tag kind=log", "Objects after 30 days", "after 7 days");

    String policy =
        """
        {"Statement": {"Sid": "<img src=policy>", "Effect": "Allow", "Principal": "*",
          "Action": "s3:GetObject", "Resource": "arn:aws:s3:::site/*"}}\
        """;
    user.click("Add policy");
    user.fill("Policy", "{");
    user.click("Save");
    eventually().until(() -> !user.texts("dialog [role=alert]").isEmpty());
    user.fill("Policy", policy);
    user.submit("Save");
    user.sees("This policy gives anonymous callers access.", policy);
    user.checksLayout("bucket-settings");
    user.click("Buckets");
    user.sees("Versioned", "of 500 MiB");
    user.checksLayout("buckets");

    SecureConsole.addUser(root, "reader");
    root.access().addRole("readers");
    root.access()
        .grant(
            "readers",
            StoragePermission.newBuilder()
                .setKind(StoragePermission.Kind.BUCKET)
                .setName("site")
                .build());
    root.access().grantRole("reader", "readers");
    console.as("reader").open("bucket-settings?name=site");
    user.sees("Only the bucket's owner and root", policy, "Prefix tmp/");
    assertThat(user.texts("main button")).isEmpty();

    console.as("root").open("bucket-settings?name=site");
    user.sees("user reader", "role readers");
    user.click("Create access key");
    user.fill("Expires", "After 90");
    user.click("Create");
    String id = user.valueOf("Access key ID");
    user.submit("Done");
    user.sees("key " + id);
    assertThat(root.access().accessKeys("root"))
        .anyMatch(key -> key.getBucket().equals("site") && key.getExpiresMillis() > 0);

    user.click("Remove policy");
    user.confirm("site", "Remove");
    user.click("Delete rule");
    user.submit("Delete");
    user.sees("No policy", "No rules");
  }

  private void createVersioned(String bucket) {
    root.blobs().createBucket(bucket);
    root.blobs()
        .updateBucket(
            UpdateBucket.newBuilder().setBucket(bucket).setVersioning(Versioning.ENABLED).build());
  }

  private BucketRecord bucket(String name) {
    return root.blobs().buckets().stream()
        .filter(bucket -> bucket.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private Manifest put(String bucket, String key, String content) {
    return put(bucket, key, content, ObjectAttributes.newBuilder());
  }

  private Manifest put(
      String bucket, String key, String content, ObjectAttributes.Builder attributes) {
    ObjectTransaction.Builder put =
        ObjectTransaction.newBuilder().addOperations(operation(bucket, key, content, attributes));
    return root.blobs().transact(put.build()).getResults(0).getManifest();
  }

  private static ObjectOperation.Builder operation(
      String bucket, String key, String content, ObjectAttributes.Builder attributes) {
    return ObjectOperation.newBuilder()
        .setPut(
            PutObject.newBuilder()
                .setBucket(bucket)
                .setKey(key)
                .setAttributes(attributes)
                .setContent(Content.newBuilder().setInline(ByteString.copyFromUtf8(content))));
  }

  private String contentOf(String bucket, String key) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    root.blobs().get(bucket, key, content);
    return content.toString(UTF_8);
  }

  private List<String> versionIds(String bucket) {
    List<String> ids = new ArrayList<>();
    root.blobs()
        .forEachVersion(bucket, "", each -> ids.add(Manifests.versionId(each.getManifest())));
    return ids;
  }
}
