package io.konorkestra.spring;

/** Recognizes gRPC calls, which have HTTP status 200 even if they fail. */
final class GrpcCalls {
  private GrpcCalls() {}

  static boolean isGrpc(String contentType) {
    return contentType != null && contentType.startsWith("application/grpc");
  }

  /** gRPC-Web has its status in the body. */
  static boolean isGrpcWeb(String contentType) {
    return contentType != null && contentType.startsWith("application/grpc-web");
  }
}
