package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.konorkestra.TestKonor;
import jakarta.servlet.http.HttpServletResponse;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.http.ResponseEntity;
import org.springframework.web.HttpRequestHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.handler.SimpleUrlHandlerMapping;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Sends requests to real servers. */
@Timeout(180)
class RequestCountingTest {
  @EnableAutoConfiguration
  @RestController
  static class Application {
    @GetMapping("/status/{code}")
    ResponseEntity<String> status(@PathVariable("code") int code) {
      return ResponseEntity.status(code).body("body");
    }

    @GetMapping("/async/{code}")
    Mono<ResponseEntity<String>> async(@PathVariable("code") int code) {
      return Mono.fromSupplier(() -> status(code));
    }

    @GetMapping(path = "/slow", produces = "text/event-stream")
    Flux<String> slow() {
      return Flux.just("first").concatWith(Mono.delay(SLOW).thenReturn("last"));
    }

    @GetMapping("/grpc/{place}/{code}")
    void grpc(@PathVariable("place") String place, @PathVariable("code") String code, HttpServletResponse response) {
      if (place.equals("header")) response.setHeader("grpc-status", code);
      else response.setTrailerFields(() -> Map.of("grpc-status", code));
    }

    @GetMapping("/forward/{code}")
    ModelAndView forward(@PathVariable("code") int code) {
      return new ModelAndView("forward:/mvc/status/" + status(code).getStatusCode().value());
    }

    @GetMapping("/any/**")
    String any() {
      return "body";
    }

    @GetMapping("/hang/{id}")
    Mono<String> hang() {
      return Mono.<String>never().doOnSubscribe(subscription -> HANGING.release());
    }

    /** Spring reports the path as the pattern of a default handler. */
    @Bean
    SimpleUrlHandlerMapping fallback() {
      HttpRequestHandler notFound = (request, response) -> response.sendError(404);
      return new SimpleUrlHandlerMapping(Map.of("/*", notFound), 10);
    }

    @GetMapping("/timeout")
    DeferredResult<String> timeout() {
      return new DeferredResult<>(1L);
    }

    @GetMapping(path = "/stream", produces = "text/event-stream")
    Flux<String> stream() {
      return Flux.interval(Duration.ofMillis(10)).onBackpressureDrop().map(String::valueOf);
    }

    @GetMapping(path = "/broken-stream", produces = "text/event-stream")
    Flux<String> brokenStream() {
      return stream().take(3).concatWith(Mono.error(new IllegalStateException("broken")));
    }
  }

  private static final Duration SLOW = Duration.ofMillis(300);
  private static final Semaphore HANGING = new Semaphore(0);

  private final List<Boolean> expected = new ArrayList<>();

  @Test
  void springMvcCountsEachRequestOnce() throws Exception {
    try (ConfigurableApplicationContext context = start("--server.servlet.context-path=/shop")) {
      assertCounts(context, false, "/timeout");
      assertCommonCases(context);
      get(context, "/grpc.health.v1.Health/Check", "test");
      assertCounts(context, false, "/grpc/header/13", "/grpc/trailer/14");
      assertCounts(context, true, "/grpc/trailer/0", "/grpc/header/16");
      assertEquals(4, context.getBean(TestKonor.class).refusedRequests());
      assertEquals(6, context.getBean(TestKonor.class).durations().size(), "one gRPC call succeeded");
      assertRoute(context, "GET /timeout", false);
      assertRoute(context, "POST /grpc/header/*", false, true);
    }
  }

  @Test
  void aForwardKeepsTheRouteBelowAServletPath() throws Exception {
    try (ConfigurableApplicationContext context = start("--server.servlet.context-path=/shop", "--spring.mvc.servlet.path=/mvc")) {
      assertCounts(context, true, "/mvc/forward/200");
      assertCounts(context, false, "/mvc/forward/500", "/mvc/forward/0");
      assertRoute(context, "GET /mvc/forward/{code}", true, false, false);
    }
  }

  @Test
  void webFluxCountsEachRequestOnce() throws Exception {
    try (ConfigurableApplicationContext context =
        start("--spring.main.web-application-type=reactive", "--spring.webflux.base-path=/shop")) {
      get(context, "/grpc/header/13", "test");
      assertCommonCases(context);
    }
  }

  /** Unlike Tomcat, Netty reports that the client of a hung request has left. */
  @Test
  void webFluxOnNettyCountsAnAbandonedRequestUnderItsRoute() throws Exception {
    ClassLoader withoutTomcat = new ClassLoader(getClass().getClassLoader()) {
      @Override
      public Class<?> loadClass(String name) throws ClassNotFoundException {
        if (name.startsWith("org.apache.catalina.")) throw new ClassNotFoundException(name);
        return super.loadClass(name);
      }
    };
    try (ConfigurableApplicationContext context = builder().resourceLoader(new DefaultResourceLoader(withoutTomcat))
        .run("--spring.main.web-application-type=reactive", "--spring.webflux.base-path=/shop")) {
      assertCounts(context, false, "/hang/7");
      assertRoute(context, "GET /hang/{id}", false);
    }
  }

  @Test
  void aPropertyTurnsCountingOff() {
    try (ConfigurableApplicationContext context = start("--konorkestra.countRequests=false")) {
      assertFalse(context.containsBean("konorkestraRequestCounter"));
    }
  }

  private void assertCommonCases(ConfigurableApplicationContext context) throws Exception {
    for (String path : List.of("/healthz?full", "/ping", "/manage/info", "/internal", "/internal/a")) get(context, path, "test");
    get(context, "/status/200", "kube-probe/1.34");
    // The status 0 makes the controller throw.
    assertCounts(context, false, "/status/500", "/status/0", "/async/503", "/async/0", "/broken-stream");
    assertCounts(context, true, "/stream", "/status/200", "/async/200", "/status/text", "/internals", "/ping/7", "/any/7");
    assertEquals(3, context.getBean(TestKonor.class).refusedRequests());
    assertRoute(context, "GET /status/{code}", false, false, true, true);
    assertRoute(context, "GET /async/{code}", false, false, true);
    assertRoute(context, "GET /broken-stream", false);
    assertRoute(context, "GET /stream", true);
    assertRoute(context, "GET /ping/*", true);
    assertRoute(context, "GET /any/*", true);
    assertCounts(context, true, "/slow");
    List<Duration> durations = context.getBean(TestKonor.class).durations();
    assertEquals(5, durations.size(), "only successes are timed");
    assertTrue(durations.get(4).compareTo(SLOW) >= 0, "a stream is timed until its end");
  }

  private static void assertRoute(ConfigurableApplicationContext context, String name, Boolean... outcomes) {
    Map<String, List<Boolean>> routes = context.getBean(TestKonor.class).routes();
    assertEquals(List.of(outcomes), routes.get(name), name + " in " + routes);
  }

  private void assertCounts(ConfigurableApplicationContext context, boolean ok, String... paths) throws Exception {
    TestKonor konor = context.getBean(TestKonor.class);
    for (String path : paths) {
      get(context, path, "test");
      expected.add(ok);
      // A request reaches its route after the total.
      while (konor.routes().values().stream().mapToInt(List::size).sum() < expected.size() && !Thread.interrupted())
        LockSupport.parkNanos(1_000_000);
      assertEquals(expected, konor.requests(), path);
    }
  }

  /** Leaves the endless stream after its first byte, and a hung request once its handler runs. */
  private static void get(ConfigurableApplicationContext context, String path, String userAgent) throws Exception {
    int port = context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    try (Socket socket = new Socket("127.0.0.1", port)) {
      String head = "GET /shop" + path + " HTTP/1.1\r\nHost: shop\r\nConnection: close\r\nUser-Agent: " + userAgent
          + (path.startsWith("/grpc") ? "\r\nContent-Type: application/grpc" : "") + "\r\n\r\n";
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
      if (path.startsWith("/hang")) HANGING.acquire();
      else socket.getInputStream().readNBytes(path.equals("/stream") ? 1 : Integer.MAX_VALUE);
    }
  }

  private static ConfigurableApplicationContext start(String... arguments) {
    return builder().run(arguments);
  }

  private static SpringApplicationBuilder builder() {
    return new SpringApplicationBuilder(Application.class).properties(
        "spring.main.banner-mode=off", "logging.level.root=off", "konorkestra.test=true", "server.port=0",
        "server.address=127.0.0.1", "server.shutdown=immediate", "konorkestra.ignore-paths=/internal/,/",
        "management.endpoints.web.base-path=/manage");
  }
}
