package io.konorkestra.spring;

import io.konorkestra.Konor;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.util.pattern.PathPattern;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SignalType;

/**
 * Counts WebFlux requests. Only a decorator sees the status that an exception handler sets, and only a filter sees the
 * exchange, which has the pattern.
 */
final class ReactiveRequestCounter implements HttpHandlerDecoratorFactory, WebFilter {
  /** An application may have a reactive server without the module that declares this name. */
  private static final String PATTERN = "org.springframework.web.reactive.HandlerMapping.bestMatchingPattern";
  private static final String EXCHANGE = ReactiveRequestCounter.class.getName();

  private final Konor konor;
  private final IgnoredRequests ignored;

  ReactiveRequestCounter(Konor konor, IgnoredRequests ignored) {
    this.konor = konor;
    this.ignored = ignored;
  }

  @Override
  public HttpHandler apply(HttpHandler next) {
    return (request, response) -> {
      String path = request.getPath().pathWithinApplication().value();
      if (ignored.matches(path, request.getHeaders().getFirst("User-Agent"))) return next.handle(request, response);
      // WebFlux exposes no trailers.
      if (GrpcCalls.isGrpc(request.getHeaders().getFirst("Content-Type"))) return next.handle(request, response);
      long revision = konor.snapshot().revision();
      long startNanos = System.nanoTime();
      // A servlet container recycles its response at the end, so the status is read at the commit.
      AtomicInteger sent = new AtomicInteger(500);
      response.beforeCommit(() -> Mono.fromRunnable(() -> {
        HttpStatusCode status = response.getStatusCode();
        sent.set(status == null ? 200 : status.value());
      }));
      String method = request.getMethod().name();
      AtomicReference<ServerWebExchange> exchange = new AtomicReference<>();
      return Mono.defer(() -> next.handle(request, response))
          .contextWrite(context -> context.put(EXCHANGE, exchange))
          .doFinally(signal -> konor.countResponse(
              signal == SignalType.ON_ERROR ? 500 : sent.get(), revision, method, path, templateOf(exchange.get()),
              Duration.ofNanos(System.nanoTime() - startNanos)));
    };
  }

  @Override
  public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
    return Mono.deferContextual(context -> {
      context.<AtomicReference<ServerWebExchange>>getOrEmpty(EXCHANGE).ifPresent(holder -> holder.set(exchange));
      return chain.filter(exchange);
    });
  }

  private static String templateOf(ServerWebExchange exchange) {
    return exchange != null && exchange.getAttribute(PATTERN) instanceof PathPattern pattern ? pattern.getPatternString() : null;
  }
}
