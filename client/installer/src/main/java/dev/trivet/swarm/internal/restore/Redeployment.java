package dev.trivet.swarm.internal.restore;

import com.google.common.net.InetAddresses;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.internal.definitions.DockerObject;
import dev.trivet.proto.internal.definitions.SavedService;
import dev.trivet.proto.internal.definitions.SavedSwarm;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.Service;
import dev.trivet.swarm.docker.SwarmApi;
import dev.trivet.swarm.internal.Steps;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The steps of {@code trivet swarm redeploy}. It creates what the swarm lacks and changes nothing
 * that exists, so it can be repeated.
 */
public final class Redeployment {
  private final Daemon manager;
  private final SwarmApi swarm;
  private final Steps progress;
  private final SavedSwarm saved;

  public Redeployment(Daemon manager, Steps progress, SavedSwarm saved) {
    this.manager = manager;
    this.swarm = new SwarmApi(manager);
    this.progress = progress;
    this.saved = saved;
  }

  /** The services with this name, or of the stack with this name. */
  public static List<SavedService> named(SavedSwarm saved, String name) {
    return saved.getServicesList().stream()
        .filter(each -> each.getStack().equals(name) || each.getService().getName().equals(name))
        .toList();
  }

  /**
   * Creates services, and returns their names.
   *
   * @param names of stacks or services; empty for all
   * @param unrestored the backup's volumes that the cluster lacks
   * @param confirm gets a question, and returns only if the user agrees
   */
  public List<String> run(List<String> names, Set<String> unrestored, Consumer<String> confirm) {
    Set<String> existing = swarm.services().stream().map(Service::name).collect(Collectors.toSet());
    List<Service> services = new ArrayList<>();
    for (SavedService each : saved.getServicesList()) {
      String name = each.getService().getName();
      if (!names.isEmpty() && !names.contains(name) && !names.contains(each.getStack())) {
        continue;
      }
      if (existing.contains(name)) {
        progress.say(name + " exists, and stays as it is");
      } else {
        services.add(new Service(Json.object().put("Spec", specOf(each.getService()))));
      }
    }
    List<String> created = services.stream().map(Service::name).toList();
    if (!services.isEmpty()) {
      check(services, unrestored);
      confirm.accept("Create " + String.join(", ", created) + "?");
      createNetworks(services);
      createConfigs(services);
      services.forEach(this::create);
    }
    return created;
  }

  private void check(List<Service> services, Set<String> unrestored) {
    Set<String> secrets = swarm.secrets().keySet();
    Set<String> configs = new TreeSet<>(configIds().keySet());
    saved.getConfigsList().forEach(config -> configs.add(config.getName()));
    Set<String> obstacles = new TreeSet<>();
    for (Service service : services) {
      references(service, "Secret").stream()
          .filter(name -> !secrets.contains(name))
          .forEach(name -> obstacles.add("docker secret create " + name + " FILE"));
      references(service, "Config").stream()
          .filter(name -> !configs.contains(name))
          .forEach(name -> obstacles.add("docker config create " + name + " FILE"));
      // The driver would create an empty one.
      Selection.volumesOf(service, unrestored).stream()
          .filter(unrestored::contains)
          .forEach(name -> obstacles.add("trivet backup restore --volume " + name));
    }
    if (!obstacles.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "nothing was created, because the services need these first:\n  "
              + String.join("\n  ", obstacles));
    }
  }

  private static List<String> references(Service service, String kind) {
    return service.container().list(kind + "s").stream()
        .map(reference -> reference.text(kind + "Name"))
        .toList();
  }

  /** Those that keep their subnets come first, so that swarm gives these to no other. */
  private void createNetworks(List<Service> services) {
    Set<String> wanted = new TreeSet<>();
    for (Service service : services) {
      SwarmDefinitions.networksOf(service.json().at("Spec"))
          .forEach(network -> wanted.add(network.text("Target")));
    }
    List<String> taken = new ArrayList<>();
    for (Json network : manager.get("/networks?" + Daemon.filter("scope", "swarm")).list()) {
      wanted.remove(network.text("Name"));
      taken.addAll(subnetsOf(network));
    }
    List<Json> moved = new ArrayList<>();
    for (DockerObject network : saved.getNetworksList()) {
      Json spec = specOf(network);
      if (!wanted.contains(network.getName())) {
        continue;
      }
      if (subnetsOf(spec).stream().anyMatch(a -> taken.stream().anyMatch(b -> overlap(a, b)))) {
        spec.at("IPAM").remove("Config");
        moved.add(spec);
      } else {
        createNetwork(spec, "");
      }
    }
    moved.forEach(spec -> createNetwork(spec, ", with another subnet because its own is taken"));
  }

  private void createNetwork(Json spec, String remark) {
    progress.change(
        "create the network " + spec.text("Name") + remark,
        () -> manager.post("/networks/create", spec));
  }

  private static List<String> subnetsOf(Json network) {
    return network.list("IPAM", "Config").stream()
        .map(config -> config.text("Subnet"))
        .filter(subnet -> subnet.contains("/"))
        .toList();
  }

  static boolean overlap(String first, String second) {
    String[] a = first.split("/", 2);
    String[] b = second.split("/", 2);
    byte[] x = InetAddresses.forString(a[0]).getAddress();
    byte[] y = InetAddresses.forString(b[0]).getAddress();
    int hostBits = x.length * Byte.SIZE - Math.min(Integer.parseInt(a[1]), Integer.parseInt(b[1]));
    return x.length == y.length
        && new BigInteger(1, x).xor(new BigInteger(1, y)).bitLength() <= hostBits;
  }

  private void createConfigs(List<Service> services) {
    Set<String> wanted = new TreeSet<>();
    services.forEach(service -> wanted.addAll(references(service, "Config")));
    wanted.removeAll(configIds().keySet());
    for (DockerObject config : saved.getConfigsList()) {
      if (wanted.contains(config.getName())) {
        progress.change(
            "create the config " + config.getName(),
            () -> manager.post("/configs/create", specOf(config)));
      }
    }
  }

  /** Docker itself resolves the names of networks. */
  private void create(Service service) {
    Map<String, String> secrets = swarm.secrets();
    Map<String, String> configs = configIds();
    for (Json secret : service.container().list("Secrets")) {
      secret.put("SecretID", secrets.getOrDefault(secret.text("SecretName"), ""));
    }
    for (Json config : service.container().list("Configs")) {
      config.put("ConfigID", configs.getOrDefault(config.text("ConfigName"), ""));
    }
    progress.change(
        "create the service " + service.name(), () -> swarm.create(service.json().at("Spec")));
  }

  private Map<String, String> configIds() {
    Map<String, String> ids = new HashMap<>();
    manager
        .require("GET", "/configs", null)
        .forEach(config -> ids.put(config.text("Spec", "Name"), config.text("ID")));
    return ids;
  }

  private static Json specOf(DockerObject object) {
    return Json.parse(object.getSpec());
  }
}
