package io.konorkestra.conformance;

import com.google.gson.Gson;
import dev.openfeature.sdk.Client;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.Value;
import io.konorkestra.Konor;
import io.konorkestra.KonorOptions;
import io.konorkestra.openfeature.KonorProvider;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Collectors;

/** For each input line with a flag's key and a JSON list of contexts, prints a line with the variants. */
public final class FlagClient {
  public static void main(String[] args) {
    try (Konor konor = Konor.connect(KonorOptions.of(args[0], args[1]).withConnectTimeout(Duration.ofSeconds(60)))) {
      OpenFeatureAPI.getInstance().setProviderAndWait(new KonorProvider(konor));
      Client client = OpenFeatureAPI.getInstance().getClient();
      System.out.println("ready");
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines().forEach(line -> {
        String[] words = line.split(" ", 2);
        System.out.println(Value.objectToValue(new Gson().fromJson(words[1], Object.class)).asList().stream()
            .map(one -> client.getBooleanDetails(words[0], false, new ImmutableContext(one.asStructure().asMap())))
            .map(result -> Objects.toString(result.getVariant(), String.valueOf(result.getErrorCode())))
            .collect(Collectors.joining(" ")));
      });
      OpenFeatureAPI.getInstance().shutdown();
    }
  }
}
