package dev.trivet.manual;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/** Finds the fields and methods that some jars use and a class path lacks, without running them. */
final class Linkage {
  private final ClassLoader loader;
  private final Map<String, Set<String>> members = new HashMap<>();

  private Linkage(ClassLoader loader) {
    this.loader = loader;
  }

  /** What Trivet's jars on a class path use of the classes whose names match. */
  static Set<String> missing(List<Path> classPath, String owners) throws IOException {
    List<URL> locations = new ArrayList<>();
    for (Path entry : classPath) {
      locations.add(entry.toUri().toURL());
    }
    Set<String> missing = new TreeSet<>();
    try (URLClassLoader loader =
        new URLClassLoader(locations.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Linkage linkage = new Linkage(loader);
      for (Path jar : classPath) {
        if (jar.getFileName().toString().startsWith("trivet-")) {
          linkage.check(jar, owners, missing);
        }
      }
    }
    return missing;
  }

  private void check(Path file, String owners, Set<String> missing) throws IOException {
    try (JarFile jar = new JarFile(file.toFile())) {
      for (JarEntry entry : Collections.list(jar.entries())) {
        if (!entry.getName().endsWith(".class")) {
          continue;
        }
        ClassModel type = ClassFile.of().parse(jar.getInputStream(entry).readAllBytes());
        for (PoolEntry constant : type.constantPool()) {
          if (constant instanceof MemberRefEntry used) {
            String owner = used.owner().asInternalName();
            String member = used.name().stringValue() + used.type().stringValue();
            if (owner.matches(owners) && !membersOf(owner).contains(member)) {
              missing.add(owner + "." + member);
            }
          }
        }
      }
    }
  }

  /** With the inherited ones; empty if there is no such class. */
  private Set<String> membersOf(String name) throws IOException {
    Set<String> found = members.get(name);
    if (found != null) {
      return found;
    }
    Set<String> all = new HashSet<>();
    try (var in = loader.getResourceAsStream(name + ".class")) {
      if (in != null) {
        ClassModel type = ClassFile.of().parse(in.readAllBytes());
        type.methods()
            .forEach(each -> all.add(each.methodName() + each.methodType().stringValue()));
        type.fields().forEach(each -> all.add(each.fieldName() + each.fieldType().stringValue()));
        var parents = new ArrayList<>(type.interfaces());
        type.superclass().ifPresent(parents::add);
        for (var parent : parents) {
          all.addAll(membersOf(parent.asInternalName()));
        }
      }
    }
    members.put(name, all);
    return all;
  }
}
