package io.konorkestra.conformance;

import com.google.gson.Gson;
import dev.openfeature.contrib.tools.flagd.api.FlagStoreException;
import dev.openfeature.contrib.tools.flagd.core.FlagdCore;
import dev.openfeature.sdk.Client;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.Value;
import io.konorkestra.Konor;
import io.konorkestra.KonorOptions;
import io.konorkestra.openfeature.KonorProvider;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The protocol is described in {@code agent/conformance/flags/flag-clients.test.kit.ts}. */
public final class FlagClient {
  public static void main(String[] args) {
    try (Konor konor = Konor.connect(KonorOptions.of(args[0], args[1]).withConnectTimeout(Duration.ofSeconds(60)))) {
      KonorProvider provider = new KonorProvider(konor);
      OpenFeatureAPI.getInstance().setProviderAndWait(provider);
      Client client = OpenFeatureAPI.getInstance().getClient();
      Map<String, FlagdCore> libraries = new HashMap<>();
      System.out.println("ready");
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines().forEach(line -> {
        String[] words = line.split(" ", 3);
        String key = words[1];
        List<ImmutableContext> contexts = Value.objectToValue(new Gson().fromJson(words[2], Object.class)).asList()
            .stream().map(one -> new ImmutableContext(one.asStructure().asMap())).toList();
        System.out.println(switch (words[0]) {
          case "time" -> time(contexts, context -> provider.getBooleanEvaluation(key, false, context).getValue());
          case "time-flagd" -> {
            FlagdCore core = libraries.computeIfAbsent(key, _ -> libraryOf(key, konor.snapshot().values().get(key)));
            yield time(contexts, context -> core.resolveBooleanValue(key, false, context).getValue());
          }
          default -> contexts.stream().map(context -> client.getBooleanDetails(key, false, context))
              .map(result -> Objects.toString(result.getVariant(), String.valueOf(result.getErrorCode())))
              .collect(Collectors.joining(" "));
        });
      });
      OpenFeatureAPI.getInstance().shutdown();
    }
  }

  private static FlagdCore libraryOf(String key, Object entry) {
    FlagdCore core = new FlagdCore();
    try {
      core.setFlags(new Gson().toJson(Map.of("flags", Map.of(key, ((Map<?, ?>) entry).get("$flag")))));
    } catch (FlagStoreException invalid) {
      throw new IllegalArgumentException(invalid);
    }
    return core;
  }

  /** Uses the thread's clock, because that of the process is coarse and includes the compiler. */
  private static String time(List<ImmutableContext> contexts, Predicate<ImmutableContext> isOn) {
    var threads = ManagementFactory.getThreadMXBean();
    long startNs = threads.getCurrentThreadCpuTime();
    double spentNs = 0;
    double count = 0;
    int matches = 0;
    while (spentNs < 40e6) {
      for (ImmutableContext context : contexts) if (isOn.test(context)) matches++;
      count += contexts.size();
      spentNs = threads.getCurrentThreadCpuTime() - startNs;
    }
    return spentNs / 1e3 / count + " " + matches / count;
  }
}
