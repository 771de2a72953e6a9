package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Programs compiled against a release's client and proto jars must link against today's. */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class ApiCompatibilityIT {
  /** Classes have moved between these jars, so they are compared as one set. */
  private static final Pattern CLIENT_JARS =
      Pattern.compile("trivet-(proto|client|files|nio|fuse|docker|mount|backup|installer|cli)-.*");

  @TempDir private Path directory;

  /** A method of its own, so that it can run without building the earlier releases. */
  @Test
  void theLatestReleaseIsBinaryCompatible() throws Exception {
    assertCompatible(Release.V0_3);
  }

  @ParameterizedTest
  @EnumSource(names = "V0_3", mode = EnumSource.Mode.EXCLUDE)
  void theEarlierReleasesAreBinaryCompatible(Release release) throws Exception {
    assertCompatible(release);
  }

  private void assertCompatible(Release release) throws Exception {
    List<Path> released = jars(Version.releasedLibraries(release, directory));
    List<Path> current =
        jars(Path.of(System.getProperty("trivet.libraries", "../deploy/target/trivet/lib")));
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.setOldClassPath(released.stream().map(Path::toString).toList());
    options.setNewClassPath(current.stream().map(Path::toString).toList());

    List<JApiClass> classes =
        new JarArchiveComparator(options).compare(archives(released), archives(current));

    assertThat(classes)
        .extracting(JApiClass::getFullyQualifiedName)
        .contains("dev.trivet.client.TrivetClient", "dev.trivet.errors.ErrorCode");
    List<JApiClass> broken =
        classes.stream()
            .filter(type -> !PublicTypes.mayChange(type.getFullyQualifiedName()))
            .filter(type -> !type.isBinaryCompatible())
            .toList();
    assertThat(broken.size()).as(() -> report(broken)).isZero();
  }

  private static String report(List<JApiClass> broken) {
    Options options = Options.newDefault();
    options.setOutputOnlyBinaryIncompatibleModifications(true);
    return new StdoutOutputGenerator(options, new ArrayList<>(broken)).generate();
  }

  private static List<Path> jars(Path libraries) throws IOException {
    try (Stream<Path> files = Files.list(libraries)) {
      return files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
    }
  }

  private static List<JApiCmpArchive> archives(List<Path> jars) {
    return jars.stream()
        .filter(jar -> CLIENT_JARS.matcher(jar.getFileName().toString()).matches())
        .map(jar -> new JApiCmpArchive(jar.toFile(), "n.a."))
        .toList();
  }
}
