package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.local.CommandRun;
import dev.trivet.nio.TrivetFileSystems;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Copies and restores onto targets that exist, cannot hold everything, or were left by an
 * interrupted run.
 */
@Tag("system")
@Timeout(180)
final class CopyFaultsIT {
  private static final String ACL = "u::rw,u:33:rw,g::-,m::rw,o::-";

  @TempDir private static Path directory;
  private static CopyLab lab;

  @BeforeAll
  static void start() throws IOException {
    lab = new CopyLab(directory);
  }

  @AfterEach
  void clear() {
    lab.removeVolumes();
  }

  @AfterAll
  static void stop() throws IOException {
    if (lab != null) {
      lab.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplacedFileInAVolumeKeepsItsAcl(boolean isShared) throws IOException {
    String name = "acl-" + isShared;
    lab.shell(
        "mkdir %1$s; echo old >%1$s/f; chown 0:100 %1$s/f; setfacl --set %2$s %1$s/f; echo new >new"
            .formatted(name, ACL));
    lab.save(name);
    lab.run("volume update %s --shared=%s".formatted(name, isShared));

    lab.run("volume files cp ./new %s:/f".formatted(name));
    lab.run("volume files cp ./%1$s/f %1$s:/plain".formatted(name));

    lab.extract(name, "back");
    assertThat(lab.shell("cat back/f; stat -c %g back/f; getfacl -cn back/f | xargs"))
        .isEqualTo("new\n100\nuser::rw- user:33:rw- group::--- mask::rw- other::---");
    assertThat(lab.shell("stat -c %a back/plain")).isEqualTo("600");
  }

  @Test
  void aLocalCopyNeverGivesTheMaskOfAnAclToTheGroup() throws IOException {
    lab.shell(
        "mkdir masked; echo secret >masked/f; chown 0:100 masked/f; setfacl --set %s masked/f; cp -a masked/f replaced; cp -a masked/f blob; echo new >new"
            .formatted(ACL));
    lab.save("masked");
    lab.run("blob cp --create-bucket ./new trivet:masked/f");
    lab.shell("mkdir inherits; setfacl -dm u:44:r inherits");

    lab.run("backup restore --volume masked --path f --to ./inherits --repo ./masked.repo");
    lab.run("volume files cp masked:/f ./copied");
    lab.run("volume files cp masked:/f ./replaced");
    lab.run("blob cp trivet:masked/f ./blob");

    for (String file : List.of("inherits/f", "replaced", "blob")) {
      assertThat(lab.shell("getfacl -cn " + file))
          .as(file)
          .isEqualTo(lab.shell("getfacl -cn masked/f"));
    }
    assertThat(lab.shell("stat -c %a copied")).isEqualTo("600");
  }

  @Test
  void aFileThatIsPutBackFromASnapshotHasItsOwner() throws IOException {
    lab.shell("mkdir owned; echo text >owned/f; chown 1000:1000 owned/f; chmod 600 owned/f");
    lab.save("owned");
    lab.run("volume files rm owned:/f");

    lab.run("volume files cp owned@saved:/f owned:/f");

    assertThat(lab.run("volume files ls owned").out()).containsPattern("0600 +1000:1000 .*/f");
  }

  @Test
  void aRestoreSetsTheDirectoriesAtOrBelowAPathAndLeavesTheirParents() throws IOException {
    lab.shell(
        "mkdir -p dirs/www/site/private; echo key >dirs/www/site/private/key; chown -R 33:33 dirs/www; chmod 700 dirs/www/site/private");
    lab.save("dirs");
    lab.shell(
        "cp -a dirs spoilt; chown -R 0:0 spoilt; chmod -R 777 spoilt; setfacl -m u:44:rx spoilt/www/site");
    lab.save("spoilt");
    String restore = "backup restore --volume dirs --path www/site --overwrite --repo ./dirs.repo ";

    lab.run(restore + "--to ./spoilt");
    lab.run(restore + "--as spoilt");

    lab.extract("spoilt", "back");
    for (String tree : List.of("spoilt", "back")) {
      assertThat(lab.describe(tree + "/www/site", true))
          .isEqualTo(lab.describe("dirs/www/site", true));
      assertThat(lab.shell("stat -c '%u %a' " + tree + "/www")).isEqualTo("0 777");
    }
  }

  @Test
  void aPrivateDirectoryStaysSoUnlessTheRootIsNamed() throws IOException {
    lab.shell("mkdir open; echo text >open/f; mkdir -m 700 private");
    lab.save("open");

    lab.run("backup restore --volume open --to ./private --repo ./open.repo");
    assertThat(lab.shell("stat -c %a private")).isEqualTo("700");
    lab.run("backup restore --volume open --path / --to ./private --repo ./open.repo");
    assertThat(lab.shell("stat -c %a private")).isEqualTo("755");
  }

  @Test
  void aUserRestoresAgainIntoReadOnlyDirectoriesAndOpensNothingToItsGroup() throws IOException {
    lab.shell(
        "mkdir -p module/ro home; echo x >module/ro/f; chmod 555 module/ro; chown -R 1000:1000 module home; echo y >module/g; chown 33:33 module/g; chmod 640 module/g");
    lab.save("module");
    lab.shell("chmod -R a+rX module.repo");
    String restore =
        "backup restore --volume module --to ./home/out --overwrite --repo ./module.repo";

    for (String command : List.of(restore, restore, restore + " --path ro/f")) {
      CommandRun ran = lab.spawn(CopyLab.AS_USER, command);
      assertThat(ran.code()).as(ran.err()).isZero();
    }

    assertThat(lab.shell("stat -c %a home/out/ro home/out/g; ls -A home"))
        .isEqualTo("555\n600\nout");
  }

  @ParameterizedTest
  @CsvSource({"KILL, ''", "TERM, --skip-existing"})
  void aSecondRunFinishesAnInterruptedRestore(String signal, String option) throws IOException {
    String name = "mail-" + signal;
    lab.shell(
        """
        mkdir -p %1$s/top/{a,z}; cd %1$s/top
        for i in 1 2 3 4 5; do echo mail $i >a/$i; ln a/$i z/$i; done
        chmod 555 a; touch -d 2020-01-01 a z . ..
        """
            .formatted(name));
    lab.save(name);
    String restore =
        "backup restore --volume %1$s --path top/a --path top/z --to ./%1$s.out --repo ./%1$s.repo "
            .formatted(name);

    assertThat(
            lab.spawn(CopyLab.signalAt(signal, "/^rename", 4), restore + "--repo-bandwidth 1m")
                .code())
        .isGreaterThan(128);
    lab.run(restore + option);

    assertThat(lab.describe(name + ".out", true)).isEqualTo(lab.describe(name, true));
    assertThat(lab.shell("find . -maxdepth 1 -name '.trivet*'")).isEmpty();
  }

  @Test
  void aSecondCopyOfADirectoryDoesNotGoIntoTheHalfThatTheFirstHasMade() throws IOException {
    lab.shell(
        "mkdir -p nested/top/tmp into; cd nested/top; touch a b tmp/c; chmod 1777 tmp; touch -d 2020-01-01 tmp .");
    lab.save("nested");
    String copy = "volume files cp -r nested:/top ./into/copy";

    assertThat(lab.spawn(CopyLab.signalAt("KILL", "/^rename", 2), copy).code()).isGreaterThan(128);
    lab.run(copy);

    assertThat(lab.describe("into/copy", true)).isEqualTo(lab.describe("nested/top", true));
    assertThat(lab.shell("ls -A into")).isEqualTo("copy");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aKilledCopyLeavesNothingInAVolumeAfterTheNext(boolean isShared) throws IOException {
    lab.run("volume create parts --shared=" + isShared);
    lab.shell("echo whole >dump");
    Process first = lab.start("", "volume files cp - parts:/www/dump");
    first.getOutputStream().write(new byte[20 << 20]);
    Awaitility.await().until(() -> lab.node.client.volumes().get("parts").getUsedBytes() > 0);
    first.destroyForcibly().onExit().join();

    lab.run("volume files cp ./dump parts:/www/dump");

    assertThat(lab.run("volume files ls -r parts -o value").out().lines())
        .containsExactly("/www", "/www/dump");
    Awaitility.await()
        .until(() -> isShared || lab.node.client.volumes().get("parts").getUsedBytes() == 6);
  }

  @ParameterizedTest
  @CsvSource({"TERM, false", "KILL, false", "TERM, true"})
  void halfAnImportIsNoVolumeAndTheNextOneReplacesIt(String signal, boolean exists)
      throws IOException {
    interruptImport(signal, exists);

    assertThat(lab.run("volume ls -o value").out().strip())
        .isEqualTo(exists ? "db" : signal.equals("KILL") ? "db.trivet-unfinished" : "");
    lab.shell("mkdir -p whole; echo text >whole/f; tar --format=posix -cf whole.tar -C whole .");
    lab.run("volume import db ./whole.tar");

    assertThat(lab.node.client.volumes().list())
        .singleElement()
        .matches(volume -> volume.getName().equals("db") && !volume.getSkipsBackups());
    lab.extract("db", "back");
    assertThat(lab.describe("back", true)).isEqualTo(lab.describe("whole", true));
  }

  @Test
  void theNextImportAlsoFinishesIfTheNodeWasDownBeyondTheLease() throws Exception {
    interruptImport("KILL", false);
    lab.node.stopFor(Duration.ofSeconds(6));

    lab.run("volume import db ./half.tar");

    assertThat(lab.run("volume ls -o value").out().lines()).containsExactly("db");
  }

  @Test
  void anImportKeepsWhatWasWrittenAfterAnInterruptedOne() throws IOException {
    interruptImport("TERM", true);
    lab.shell("echo mine >mine");
    lab.run("volume files cp ./mine db:/");

    assertThat(lab.attempt("volume import db ./half.tar").err()).contains("not empty");
    assertThat(lab.run("volume files ls db -o value").out()).contains("/mine");
  }

  private static void interruptImport(String signal, boolean exists) throws IOException {
    if (exists) {
      lab.run("volume create db");
    }
    lab.shell(
        "mkdir -p half; for i in $(seq 12); do head -c 2M /dev/zero >half/$i; done; tar -cf half.tar -C half .");
    Process first = lab.start("", "volume import db -");
    first.getOutputStream().write(Files.readAllBytes(directory.resolve("half.tar")), 0, 20 << 20);
    Awaitility.await()
        .until(() ->
            lab.node.client.volumes().list().stream()
                .anyMatch(volume -> volume.getUsedBytes() > 0));
    lab.shell("kill -" + signal + " " + first.pid());
    first.onExit().join();
  }

  @Test
  void anEntryThatTheTargetCannotHoldFailsAloneOrIsExcluded() throws IOException {
    lab.shell(
        """
        mkdir -p deep/a; echo x >deep/z; (cd deep/a; for i in $(seq 30); do n=$(printf 'd%.0s' $(seq 150)); mkdir $n; cd -P $n; done)
        """);
    try {
      lab.save("deep");

      for (String command :
          List.of(
              "backup restore --volume deep --repo ./deep.repo --to ./deep.restored",
              "volume files cp -r deep:/  ./deep.copied")) {
        CommandRun ran = lab.attempt(command);
        assertThat(ran.code()).isNotZero();
        assertThat(ran.err()).containsOnlyOnce("failed /a/ddd").contains("File name too long");
        lab.run(command + "-less --exclude /a");
      }

      assertThat(
              lab.shell("cat deep.{restored,copied}/z; ls deep.restored-less; ls deep.copied-less"))
          .isEqualTo("x\nx\nz\nz");
    } finally {
      lab.shell("rm -rf deep deep.*");
    }
  }

  @Test
  void namesThatDifferInCaseAreNotMistakenForEachOther() throws IOException {
    lab.mountExfat();
    lab.shell("echo one >one; echo two >two");
    lab.run("blob cp --create-bucket ./one trivet:photos/Day/IMG.JPG");
    lab.run("blob sync --delete trivet:photos ./usb/a");
    lab.run("blob sync --delete trivet:photos ./exact");
    lab.run("blob rm photos/Day/IMG.JPG");
    lab.run("blob cp ./one trivet:photos/day/img.jpg");

    lab.run("blob sync --delete trivet:photos ./usb/a");
    lab.run("blob sync --delete trivet:photos ./exact");
    assertThat(lab.shell("cat usb/a/day/img.jpg; find exact -type f"))
        .isEqualTo("one\nexact/day/img.jpg");

    lab.run("blob cp ./two trivet:photos/day/Img.jpg");
    lab.run("backup create --no-encryption --repo ./photos.repo");
    for (String command :
        List.of(
            "blob sync trivet:photos ./usb/b",
            "backup restore --bucket photos --overwrite --repo ./photos.repo --to ./usb/c")) {
      CommandRun ran = lab.attempt(command);
      assertThat(ran.code()).as(command).isOne();
      assertThat(ran.err()).contains("day/img.jpg", "does not tell this name from 'Img.jpg'");
    }
    assertThat(lab.shell("cat usb/b/day/* usb/c/day/*")).isEqualTo("two\ntwo");
  }

  @Test
  void whatIsExcludedIsNeitherCopiedNorDeleted() throws IOException {
    lab.shell(
        "mkdir -p logs/{cache,app/cache} synced; touch logs/{a.log,cache/x,app/b.log,app/cache/y} synced/own.log");
    lab.save("logs");
    String excludes = " --exclude *.log --exclude /cache/";

    lab.run("blob sync --create-bucket ./logs trivet:logs" + excludes);
    lab.run("blob sync --delete trivet:logs ./synced" + excludes);
    lab.run("volume import fewer ./logs.tar" + excludes);
    lab.run("volume export logs ./fewer.tar" + excludes);

    assertThat(lab.shell("find synced -type f | sort"))
        .isEqualTo("synced/app/cache/y\nsynced/own.log");
    assertThat(lab.run("volume files ls -r fewer -o value").out().lines())
        .containsExactly("/app", "/app/cache", "/app/cache/y");
    assertThat(lab.shell("tar -tf fewer.tar | xargs"))
        .isEqualTo("./ ./app/ ./app/cache/ ./app/cache/y");
    assertThat(lab.attempt("volume export logs ./none.tar --exclude [").err())
        .contains("not a valid pattern");
  }

  @Test
  void aTimeOfAnyYearIsKeptOrReported() throws IOException {
    lab.shell(
        "mkdir years; touch -d '1969-07-20 20:17:40.5' years/moon; touch -d 2200-01-01 years/far; touch -d 2300-01-01 farther; tar --format=posix -cf farther.tar farther");
    lab.save("years");

    lab.run("backup restore --volume years --to ./years.out --repo ./years.repo");
    lab.run("volume files cp -r years:/ ./years.copy");

    assertThat(lab.describe("years.out", true))
        .isEqualTo(lab.describe("years.copy", true))
        .isEqualTo(lab.describe("years", true));
    for (String command :
        List.of("volume files cp ./farther years:/", "volume import farther ./farther.tar")) {
      CommandRun ran = lab.attempt(command);
      assertThat(ran.code()).as(command).isEqualTo(7);
      assertThat(ran.err()).contains("copied without its time");
    }
    // The times of ext4 and XFS begin in 1901.
    lab.shell("tar --format=posix --mtime=1800-01-01 -cf early.tar farther");
    lab.run("volume import early ./early.tar");
    int code = lab.attempt("volume files cp early:/farther ./early").code();
    assertThat(code).isEqualTo(lab.shell("date -r early +%Y").equals("1800") ? 0 : 7);
  }

  @Test
  void anExportACloneAndACopyHaveWhatAMountHasBuffered() throws IOException {
    lab.run("volume create live");
    try (FileSystem mount = TrivetFileSystems.open(lab.node.client, "live");
        FileChannel file =
            FileChannel.open(
                mount.getPath("/db"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      file.force(true);
      file.write(ByteBuffer.wrap(new byte[] {'1'}));
      lab.extract("live", "back");
      file.write(ByteBuffer.wrap(new byte[] {'2'}));
      lab.run("volume clone live cloned");
      file.write(ByteBuffer.wrap(new byte[] {'3'}));
      lab.run("volume files cp live:/db ./db");
    }

    lab.run("volume files cp cloned:/db ./cloned");
    assertThat(lab.shell("grep -h '' back/db cloned db")).isEqualTo("1\n12\n123");
  }

  @Test
  void theHistoryTellsFilesApartThatOneImportHasCreated() throws IOException {
    lab.shell(
        "mkdir -p site/{blue,green} next; echo 1 >site/blue/VERSION; echo 2 >site/green/VERSION; touch -d 2026-01-01 site/*/VERSION; ln -s blue site/current; ln -s green next/current");
    lab.save("site");
    lab.run("volume files cp -r ./next/. site:/");

    assertThat(lab.run("volume files history site:/current/VERSION -o value").out().lines())
        .containsExactly("site:/current/VERSION", "site@saved:/current/VERSION");
    assertThat(
            lab.attempt("volume files history site:/current/VERSION -o value --repo ./none").out())
        .hasLineCount(2);
  }

  @Test
  void aRestoreAcceptsTheNamesThatAreListed() throws IOException {
    lab.shell("mkdir odd; echo text >odd/$'caf\\xe9\\n'");
    lab.save("odd");
    String listed = lab.run("volume files ls odd").out().strip().replaceAll("(?s).* ", "");
    String restore =
        "backup restore --volume odd --repo ./odd.repo --to ./odd.out --path " + listed;

    lab.run(restore);

    assertThat(lab.shell("cat odd.out/caf*; echo other >odd.out/$'caf\\xe9\\n'")).isEqualTo("text");
    assertThat(lab.attempt(restore).err()).contains(listed + " exists");
    lab.shell("rm -r odd odd.out");
  }

  @Test
  void aRestoredBucketHasItsKeysAgain() {
    lab.run("bucket create app");
    lab.run("bucket create other");
    lab.run("access-key create app --bucket app");
    List<String> keys = lab.run("access-key ls -o value").out().lines().toList();
    lab.run("access-key create app --bucket other");
    lab.run("backup create --no-encryption --repo ./keys.repo");
    lab.run("bucket rm app");
    lab.run("bucket rm other");

    lab.run("backup restore --bucket other --as renamed --repo ./keys.repo");
    CommandRun restored = lab.run("backup restore --bucket app --repo ./keys.repo");

    assertThat(lab.run("access-key ls -o value").out().lines()).hasSize(1).isEqualTo(keys);
    assertThat(restored.err()).contains(keys.getFirst() + " is back");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tenThousandSmallFilesAreCopiedInWithAtMost1500Requests(boolean isShared) throws Exception {
    lab.shell(
        "[ -d many ] || for d in $(seq 500); do mkdir -p many/$d; for f in {1..20}; do printf %4096s $d-$f >many/$d/$f; done; done");
    lab.run("volume create many --shared=" + isShared);
    long before = requests();

    lab.run("volume files cp -r ./many many:/");

    long made = requests() - before;
    System.out.println("requests for 10,000 files: " + made);
    assertThat(made).isBetween(40L, 1500L);
    assertThat(lab.run("volume files du many -o value").out().strip()).isEqualTo("40960000");
  }

  private static long requests() throws IOException {
    try (InputStream page =
        URI.create("http://" + lab.node.endpoint + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), UTF_8)
          .lines()
          .filter(line ->
              line.startsWith("grpc_server_started_total")
                  || line.startsWith("trivet_framed_requests_total"))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }
}
