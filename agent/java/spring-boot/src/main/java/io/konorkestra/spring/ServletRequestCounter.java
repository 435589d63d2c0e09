package io.konorkestra.spring;

import io.konorkestra.Konor;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.springframework.core.Ordered;
import org.springframework.web.filter.OncePerRequestFilter;
import org.springframework.web.util.DisconnectedClientHelper;

/** Counts each servlet request once, however often the container dispatches it. */
final class ServletRequestCounter extends OncePerRequestFilter implements Ordered {
  private static final String ATTRIBUTE = Exchange.class.getName();
  private static final int GRPC_CANCELLED = 1;
  private static final int GRPC_UNKNOWN = 2;

  private final Konor konor;
  private final IgnoredRequests ignored;

  ServletRequestCounter(Konor konor, IgnoredRequests ignored) {
    this.konor = konor;
    this.ignored = ignored;
  }

  /** The outermost filter also sees the failures of the other filters. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  protected boolean shouldNotFilterAsyncDispatch() {
    return false;
  }

  @Override
  protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    Exchange started = null;
    if (request.getDispatcherType() == DispatcherType.REQUEST && !isIgnored(request)) {
      started = new Exchange(request, response);
      request.setAttribute(ATTRIBUTE, started);
    }
    try {
      chain.doFilter(request, response);
    } catch (Throwable failure) {
      if (request.getAttribute(ATTRIBUTE) instanceof Exchange exchange)
        exchange.finish(response.isCommitted() && DisconnectedClientHelper.isClientDisconnectedException(failure));
      throw failure;
    }
    if (started != null) started.finishWith(request);
  }

  /** A request keeps its first template. An empty one stands for none. */
  static void offerTemplate(HttpServletRequest request, String template) {
    if (request.getAttribute(ATTRIBUTE) instanceof Exchange exchange && exchange.template == null) exchange.template = template;
  }

  private boolean isIgnored(HttpServletRequest request) {
    return GrpcCalls.isGrpcWeb(request.getContentType()) || ignored.matches(pathOf(request), request.getHeader("User-Agent"));
  }

  private static String pathOf(HttpServletRequest request) {
    String uri = request.getRequestURI();
    String context = request.getContextPath();
    return uri.startsWith(context) ? uri.substring(context.length()) : uri;
  }

  private final class Exchange implements AsyncListener {
    private final long revision = konor.snapshot().revision();
    private final long startNanos = System.nanoTime();
    private final AtomicBoolean isCounted = new AtomicBoolean();
    private final HttpServletResponse response;
    private final boolean isGrpc;
    private final String method;
    private final String path;
    private volatile String template;

    Exchange(HttpServletRequest request, HttpServletResponse response) {
      this.isGrpc = GrpcCalls.isGrpc(request.getContentType());
      this.method = request.getMethod();
      this.path = pathOf(request);
      this.response = response;
    }

    void finishWith(HttpServletRequest request) {
      try {
        if (request.isAsyncStarted()) request.getAsyncContext().addListener(this);
        else finish(true);
      } catch (IllegalStateException alreadyCompleted) {
        finish(true);
      }
    }

    void finish(boolean hasResponded) {
      if (isCounted.getAndSet(true)) return;
      int status = hasResponded ? response.getStatus() : 500;
      Duration duration = Duration.ofNanos(System.nanoTime() - startNanos);
      if (isGrpc) konor.countGrpcCall(status < 500 ? grpcCode() : GRPC_UNKNOWN, revision, path, duration);
      else konor.countResponse(status, revision, method, path, template, duration);
    }

    /** A response without a gRPC status is a refusal: the client has left, or a filter has denied the call. */
    private int grpcCode() {
      Supplier<Map<String, String>> supplier = response.getTrailerFields();
      Map<String, String> trailers = supplier == null ? null : supplier.get();
      String code = response.getHeader("grpc-status");
      if (code == null && trailers != null) code = trailers.get("grpc-status");
      if (code == null) return GRPC_CANCELLED;
      return code.matches("\\d{1,2}") ? Integer.parseInt(code) : GRPC_UNKNOWN;
    }

    @Override
    public void onComplete(AsyncEvent event) {
      finish(true);
    }

    @Override
    public void onError(AsyncEvent event) {
      finish(response.isCommitted() && event.getThrowable() instanceof IOException);
    }

    /** A gRPC call has exceeded its deadline. A stream may end by its timeout. Any other request still gets a status. */
    @Override
    public void onTimeout(AsyncEvent event) {
      if (isGrpc) finish(false);
      else if (response.isCommitted()) finish(true);
    }

    @Override
    public void onStartAsync(AsyncEvent event) {
      event.getAsyncContext().addListener(this);
    }
  }
}
