package dev.trivet.mount.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;

final class ChildJvmTest {
  @Test
  void theChildGetsTheFilesOfEveryLoader() throws IOException {
    try (URLClassLoader loader = loaderOf("file:/my%20app/a.jar")) {
      assertThat(ChildJvm.classPath(loader))
          .containsExactly("/my app/a.jar", System.getProperty("java.class.path"));
    }
  }

  @Test
  void nestedJarsAndUnknownLoadersGiveNoClassPath() throws IOException {
    try (URLClassLoader loader = loaderOf("jar:file:/app.jar!/lib/a.jar!/")) {
      assertThat(ChildJvm.classPath(loader)).isEmpty();
    }
    assertThat(ChildJvm.classPath(new ClassLoader() {})).isEmpty();
  }

  private static URLClassLoader loaderOf(String location) throws IOException {
    return new URLClassLoader(new URL[] {URI.create(location).toURL()});
  }
}
