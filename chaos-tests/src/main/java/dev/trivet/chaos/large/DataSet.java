package dev.trivet.chaos.large;

import java.util.HexFormat;
import java.util.SplittableRandom;

/**
 * The shape of generated data. Half of the items are objects in one bucket, each with an extent of
 * its own. The others are files in five volumes, and the files of one directory share an extent.
 * Names and contents follow from an item's number, so a reader can check them.
 *
 * @param items files and objects together
 */
public record DataSet(int items) {
  static final String BUCKET = "objects";
  static final int VOLUMES = 5;
  static final int FILES_PER_DIRECTORY = 200;
  static final int ITEM_BYTES = 128;

  /** One directory in each volume, and as many objects. */
  public static final int STEP = 2 * VOLUMES * FILES_PER_DIRECTORY;

  public DataSet {
    if (items <= 0 || items % STEP != 0) {
      throw new IllegalArgumentException(
          "the count must be a positive multiple of " + STEP + ", got " + items);
    }
  }

  /**
   * Parses a count such as 1000000 or 1,000,000, and rounds it up to a multiple of {@link #STEP}.
   */
  static DataSet parse(String count) {
    String digits = count.strip().replaceAll("[,_]", "");
    if (!digits.matches("[1-9][0-9]{0,8}")) {
      throw new IllegalArgumentException("'" + count + "' is not a count from 1 to 999,999,999");
    }
    return atLeast(Integer.parseInt(digits));
  }

  static DataSet atLeast(int items) {
    return new DataSet(Math.ceilDiv(items, STEP) * STEP);
  }

  int objects() {
    return items / 2;
  }

  int directoriesPerVolume() {
    return items / STEP;
  }

  public int extents() {
    return objects() + VOLUMES * directoriesPerVolume();
  }

  static String volume(int number) {
    return "files-" + number;
  }

  static String name(int number) {
    return HexFormat.of().toHexDigits(number);
  }

  static String key(int object) {
    return name(object / 1000) + "/" + name(object);
  }

  static byte[] objectContent(int object) {
    return random(object, ITEM_BYTES);
  }

  /** The contents of a directory's files, one after the other. */
  static byte[] directoryContent(int volume, int directory) {
    return random(((volume + 1L) << 32) + directory, FILES_PER_DIRECTORY * ITEM_BYTES);
  }

  private static byte[] random(long seed, int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(seed).nextBytes(bytes);
    return bytes;
  }
}
