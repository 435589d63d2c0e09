package io.konorkestra.openfeature;

import java.util.List;
import java.util.Map;
import org.apache.commons.codec.digest.MurmurHash3;

/** The {@code fractional} operation with flagd's buckets, which do not depend on the library's version. */
final class Fractional {
  private Fractional() {}

  static Object evaluate(List<?> values, Object data) {
    if (values.isEmpty() || values.get(0) == null || !(data instanceof Map)) return null;
    if (!(values.get(0) instanceof List)) return choose(values.get(0), values.subList(1, values.size()));
    if (data instanceof Map<?, ?> context && context.get("$flagd") instanceof Map<?, ?> flagd
        && context.get("targetingKey") instanceof String user && !user.isEmpty())
      return choose(List.of(flagd.get("flagKey"), user), values);
    return null;
  }

  /** Returns null if a share is malformed or the total weight is out of range. */
  private static Object choose(Object bucketingValue, List<?> shares) {
    long[] ends = new long[shares.size()];
    long total = 0;
    for (int index = 0; index < ends.length; index++) {
      if (!(shares.get(index) instanceof List<?> share) || share.isEmpty() || share.size() > 2) return null;
      if (share.get(0) instanceof List || share.get(0) instanceof Map) return null;
      Object given = share.size() == 2 && share.get(1) != null ? share.get(1) : Integer.valueOf(1);
      if (!(given instanceof Number weight) || weight.doubleValue() != Math.rint(weight.doubleValue())) return null;
      if (weight.doubleValue() > Integer.MAX_VALUE - total) return null;
      total += Math.max(0, weight.longValue());
      ends[index] = total;
    }
    long hash = Integer.toUnsignedLong(MurmurHash3.hash32x86(DeterministicCbor.encode(bucketingValue)));
    long bucket = (hash * total) >>> 32;
    for (int index = 0; index < ends.length; index++)
      if (bucket < ends[index]) return ((List<?>) shares.get(index)).get(0);
    return null;
  }
}
