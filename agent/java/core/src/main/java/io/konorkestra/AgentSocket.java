package io.konorkestra;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Exchanges frames with the agent. One thread sends and receives. Any thread may call {@link #wake}. */
final class AgentSocket implements Closeable {
  /** The maximum size of a frame, excluding its four-byte length prefix. */
  static final int BODY_MAX_BYTES = 2 * 1024 * 1024;
  private static final long SEND_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final SocketChannel channel;
  private final Selector selector;
  private final ByteBuffer header = ByteBuffer.allocate(4);
  private ByteBuffer body;
  private volatile boolean isWoken;

  AgentSocket(Path path) throws IOException {
    channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    Selector opened = null;
    try {
      opened = Selector.open();
      channel.configureBlocking(false);
      // A local connection completes immediately unless the agent's backlog is full.
      if (!channel.connect(UnixDomainSocketAddress.of(path))) throw new IOException("the agent is busy");
      channel.register(opened, SelectionKey.OP_READ);
    } catch (IOException | RuntimeException refused) {
      if (opened != null) opened.close();
      channel.close();
      throw refused;
    }
    selector = opened;
  }

  void send(byte[] frame) throws IOException {
    if (frame.length > BODY_MAX_BYTES) throw new IOException("frame exceeds " + BODY_MAX_BYTES + " bytes");
    ByteBuffer whole = ByteBuffer.allocate(4 + frame.length).putInt(frame.length).put(frame).flip();
    long until = System.nanoTime() + SEND_NANOS;
    while (whole.hasRemaining()) {
      if (channel.write(whole) > 0) continue;
      if (until - System.nanoTime() <= 0) throw new IOException("the agent is not reading");
      awaitReady(SelectionKey.OP_WRITE, until);
    }
  }

  /** Returns the body of the next frame, or null after the deadline or a call of {@link #wake}. */
  byte[] receive(long untilNanos) throws IOException {
    while (true) {
      ByteBuffer part = body == null ? header : body;
      int count = channel.read(part);
      if (count < 0) throw new EOFException("the agent closed the connection");
      if (!part.hasRemaining()) {
        byte[] whole = take();
        if (whole != null) return whole;
      } else if (count == 0) {
        if (isWoken || untilNanos - System.nanoTime() <= 0) {
          isWoken = false;
          return null;
        }
        awaitReady(SelectionKey.OP_READ, untilNanos);
      }
    }
  }

  /** Makes a blocked {@link #receive} return. */
  void wake() {
    isWoken = true;
    selector.wakeup();
  }

  @Override
  public void close() throws IOException {
    // A registered channel is released only when its selector closes.
    channel.close();
    selector.close();
  }

  /** Starts the body after the length prefix, or returns the complete body. */
  private byte[] take() throws IOException {
    if (body != null) {
      byte[] whole = body.array();
      body = null;
      return whole;
    }
    int length = header.flip().getInt();
    header.clear();
    if (length <= 0 || length > BODY_MAX_BYTES) throw new IOException("invalid frame length: " + length);
    body = ByteBuffer.allocate(length);
    return null;
  }

  private void awaitReady(int operation, long untilNanos) throws IOException {
    channel.keyFor(selector).interestOps(operation);
    long millis = TimeUnit.NANOSECONDS.toMillis(untilNanos - System.nanoTime());
    selector.select(Math.max(1, millis));
    selector.selectedKeys().clear();
  }
}
