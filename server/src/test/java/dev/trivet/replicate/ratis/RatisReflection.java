package dev.trivet.replicate.ratis;

import java.lang.reflect.Field;
import java.util.List;

/** Lets a test see into Ratis, or hold one of its locks. */
public final class RatisReflection {
  private RatisReflection() {}

  /**
   * Reads a private field.
   *
   * @param fields a path of field names, starting at the owner
   */
  public static Object of(Object owner, String... fields) {
    Object part = owner;
    try {
      for (String name : fields) {
        Field field = part.getClass().getDeclaredField(name);
        field.setAccessible(true);
        part = field.get(part);
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Ratis lacks a field of " + List.of(fields), e);
    }
    return part;
  }
}
