package dev.trivet.installer.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SelectionTest {
  private static final Set<String> VOLUMES =
      Set.of("db", "html", "uploads", "queue-1", "queue-2", "queue-old", "cache");

  private static final List<Service> SERVICES =
      List.of(
          service("blog", "blog_db", mount("db", "trivet", "/db"), mount("cache", "local", "/c")),
          service("blog", "blog_web", mount("html", "", "/www"), mount("uploads", "", "/www/up")),
          service("blog", "blog_worker"),
          service("jobs", "jobs_thumbs", mount("uploads", "trivet", "/in")),
          service("", "queue", mount("{{.Service.Name}}-{{.Task.Slot}}", "trivet", "/q")),
          service("", "wiki", mount("pages", "", "/pages")));

  @Test
  void aStackStandsForItsTrivetVolumesAndStopsAllItsServicesAndTheirOtherUsers() {
    Selection selection = select("blog", List.of());

    assertThat(selection.volumes()).containsExactly("db", "html", "uploads");
    assertThat(selection.users())
        .extracting(Service::name)
        .containsExactly("blog_db", "blog_web", "blog_worker", "jobs_thumbs");
    assertThat(select("blog", List.of("db")).users())
        .extracting(Service::name)
        .containsExactly("blog_db");
  }

  @Test
  void aTemplateStandsForTheVolumeOfEachReplica() {
    assertThat(select("queue", List.of()).volumes()).containsExactly("queue-1", "queue-2");
  }

  @Test
  void aRemovedVolumeWithoutADriverMustBeNamed() {
    assertThatThrownBy(() -> select("wiki", List.of())).hasMessageContaining("with --volume");
    assertThat(select("wiki", List.of("pages")).volumes()).containsExactly("pages");
  }

  @Test
  void aPathInTheContainerChoosesItsVolume() {
    Selection selection = select("blog", List.of(), "/www/up/2027/", "/www/up");

    assertThat(selection.volumes()).containsExactly("uploads");
    assertThat(selection.paths()).containsExactly("/2027", "/");
    assertThat(select("blog", List.of("html"), "html:/www/up").paths()).containsExactly("/www/up");
    assertThat(select("blog", List.of("html"), "index.php").paths()).containsExactly("index.php");
    assertThatThrownBy(() -> select("blog", List.of(), "/www/a", "/db/b"))
        .hasMessageContaining("in one volume");
    assertThatThrownBy(() -> select("blog", List.of(), "index.php"))
        .hasMessageContaining("in one volume");
  }

  @Test
  void unknownNamesAreRejected() {
    assertThatThrownBy(() -> select("blob", List.of())).hasMessageContaining("no service or stack");
    assertThatThrownBy(() -> select("", List.of())).hasMessageContaining("no service or stack");
    assertThatThrownBy(() -> select("blog_db", List.of("cache")))
        .hasMessageContaining("does not mount the volume 'cache', but db");
  }

  private static Selection select(String target, List<String> volumes, String... paths) {
    return Selection.of(SERVICES, VOLUMES, target, volumes, List.of(paths));
  }

  private static Service service(String stack, String name, String... mounts) {
    return PartialResponses.service(
        Json.parse(
            "{Spec: {Name: %s, Labels: {'%s': '%s'}, TaskTemplate: {ContainerSpec: {Mounts: [%s]}}}}"
                .formatted(name, Selection.STACK_LABEL, stack, String.join(", ", mounts))));
  }

  private static String mount(String source, String driver, String target) {
    return "{Type: volume, Source: '%s', Target: '%s', VolumeOptions: {DriverConfig: {Name: '%s'}}}"
        .formatted(source, target, driver);
  }
}
