package io.konorkestra.spring;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.util.ClassUtils;

/** Finds the values that the application's own code keeps beyond one call: in a field, a cache, a loop or a library. */
final class KeptValues {
  /** A deeper call counts as a call of a library. */
  private static final int DEPTH_MAX = 64;
  /** Bounds the time. Unlike a timeout, it does not depend on the load. */
  private static final long STEPS_MAX = 8_000_000;
  /** Bounds the estimated memory, because the application shares its heap. */
  private static final long BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;
  private static final Pattern GENERATED = Pattern.compile("\\$(\\$|\\w*(Proxy|Mock|ByteBuddy))");

  /** The result of an inspection that has not finished, or is turned off. */
  static final KeptValues UNKNOWN = new KeptValues();

  /** The method of a scheduling trigger. {@code creator} is the class that declares the lambda, or the trigger's own class. */
  record TriggerCode(String creator, String owner, String method, Set<Origin> reads, boolean isStateful) {}

  private record ClassFile(ClassReader reader, Set<String> signatures, Map<String, String> fieldGenerics, boolean isCached) {}

  final StartupCode code;
  private final ClassLoader loader;
  private final Map<String, ClassFile> classes = new HashMap<>();
  private final Deque<String> queue = new ArrayDeque<>();
  /** The value is null while the method is being followed. */
  private final Map<String, MethodFlow> methods = new HashMap<>();
  private final Set<MethodFlow> called = new HashSet<>();
  /** The results of the lambdas that each class receives or stores. */
  private final Map<String, Set<Origin>> handed = new HashMap<>();
  private final Set<String> memoizers = new HashSet<>();
  private final Set<Origin> kept = new HashSet<>();
  private final Map<String, Set<String>> copies = new HashMap<>();
  private final Set<String> followed = new HashSet<>();
  final Set<TriggerCode> triggers = new HashSet<>();
  /** The fields of singletons that refer to each fixed collection. */
  final Map<String, Set<String>> aliases = new HashMap<>();
  private int depth;
  private long steps;
  private long bytesHeld;
  private boolean isIncomplete;

  private KeptValues() {
    code = null;
    loader = null;
    isIncomplete = true;
  }

  /** Follows every method of the given classes, and of the application classes that they use. */
  KeptValues(StartupCode code, ClassLoader loader, Collection<String> roots) {
    this.code = code;
    this.loader = loader;
    try {
      followAll(roots);
    } catch (RuntimeException | StackOverflowError failure) {
      isIncomplete = true;
      System.getLogger("io.konorkestra").log(System.Logger.Level.WARNING,
          "Cannot inspect the application's code, so each property that it reads needs a restart: " + failure);
    }
    // Only the results stay in memory between changes.
    List.of(classes, methods, handed).forEach(Map::clear);
    called.clear();
  }

  private void followAll(Collection<String> roots) {
    roots.forEach(this::include);
    while (!queue.isEmpty()) {
      String owner = queue.pop();
      for (String signature : classes.get(owner).signatures()) follow(owner, signature);
    }
    Deque<MethodFlow> running = new ArrayDeque<>(methods.values().stream().filter(one -> !called.contains(one)).toList());
    Set<MethodFlow> seen = new HashSet<>();
    while (!running.isEmpty()) {
      MethodFlow method = running.pop();
      if (!seen.add(method)) continue;
      kept.addAll(method.kept);
      running.addAll(method.runs);
    }
    for (String owner : memoizers) kept.addAll(handed.getOrDefault(owner, Set.of()));
    methods.forEach((id, method) -> {
      if (!method.copies.isEmpty()) copies.put(id, method.copies);
    });
  }

  /** Returns true if a class is unreadable or the code is too large. Any value may then be kept. */
  boolean isIncomplete() {
    return isIncomplete;
  }

  void spend(int count) {
    steps += count;
    if (steps > STEPS_MAX || bytesHeld > BYTES_MAX) throw new IllegalStateException("the code is too large");
  }

  private void reserve(long bytes) {
    bytesHeld += bytes;
    spend(1);
  }

  Set<Origin> origins() {
    return kept;
  }

  Set<String> copiesOf(String owner, String signature) {
    return copies.getOrDefault(owner + "." + signature, Set.of());
  }

  /** Returns false for a library, and for a generated class. */
  boolean hasFollowed(String owner) {
    return followed.contains(owner);
  }

  void addTrigger(String owner, MethodFlow body) {
    triggers.add(new TriggerCode(owner, body.owner, body.name, Set.copyOf(body.result.origins), body.mutates));
  }

  boolean isInspected(String type) {
    return code.isInspected(type);
  }

  boolean isSingleton(String type) {
    return code.isSingleton(type);
  }

  void hand(String owner, Set<Origin> results) {
    handed.computeIfAbsent(owner, absent -> new HashSet<>()).addAll(results);
  }

  /** Records that the class stores the result of a lambda. */
  void addMemoizer(String owner) {
    memoizers.add(owner);
  }

  /** Returns the methods that a call can reach. Omits recursive calls and those of a library. */
  List<MethodFlow> resolve(String owner, String signature, boolean isVirtual) {
    List<MethodFlow> targets = new ArrayList<>();
    Set<String> types = new HashSet<>(Set.of(owner));
    if (isVirtual && isInspected(owner)) types.addAll(code.implementationsOf(owner));
    for (String type : types) {
      while (include(type) && !classes.get(type).signatures().contains(signature)) type = classes.get(type).reader().getSuperName();
      MethodFlow target = hasFollowed(type) && depth < DEPTH_MAX ? follow(type, signature) : null;
      if (target != null) targets.add(target);
    }
    called.addAll(targets);
    return targets;
  }

  /** Returns the generic signature of a field, or null. */
  String genericsOf(String owner, String field) {
    return include(owner) ? classes.get(owner).fieldGenerics().get(field) : null;
  }

  /** Queues an application class. Returns whether its code is available. */
  private boolean include(String owner) {
    if (classes.containsKey(owner)) return hasFollowed(owner);
    classes.put(owner, isInspected(owner) ? parse(owner) : null);
    if (classes.get(owner) == null) return false;
    queue.add(owner);
    followed.add(owner);
    return true;
  }

  private MethodFlow follow(String owner, String signature) {
    String id = owner + "." + signature;
    if (methods.containsKey(id)) return methods.get(id);
    methods.put(id, null);
    ClassFile file = classes.get(owner);
    List<MethodFlow> found = new ArrayList<>();
    spend(1 + file.signatures().size() / 4);
    depth++;
    file.reader().accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
      @Override
      public MethodVisitor visitMethod(int access, String name, String descriptor, String generics, String[] exceptions) {
        if (!signature.equals(name + descriptor)) return null;
        boolean isCached = file.isCached() && (access & Opcodes.ACC_PUBLIC) != 0;
        found.add(new MethodFlow(KeptValues.this, owner, name, descriptor, generics, (access & Opcodes.ACC_STATIC) != 0, isCached));
        return found.get(0);
      }
    }, ClassReader.SKIP_FRAMES);
    depth--;
    bytesHeld += found.get(0).estimateBytes();
    methods.put(id, found.get(0));
    return found.get(0);
  }

  private ClassFile parse(String owner) {
    Set<String> signatures = new HashSet<>();
    Map<String, String> fieldGenerics = new HashMap<>();
    Set<String> annotations = new HashSet<>();
    try (InputStream bytes = loader.getResourceAsStream(owner + ".class")) {
      // A generated class only delegates, and an absent class cannot run.
      if (bytes == null && (GENERATED.matcher(owner).find() || !ClassUtils.isPresent(owner.replace('/', '.'), loader))) return null;
      ClassReader reader = new ClassReader(bytes);
      // The reader holds the class file and its decoded constants.
      reserve(60L * reader.getItemCount());
      reader.accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
        @Override
        public AnnotationVisitor visitAnnotation(String descriptor, boolean isVisible) {
          annotations.add(descriptor);
          return null;
        }

        @Override
        public FieldVisitor visitField(int access, String name, String descriptor, String generics, Object value) {
          fieldGenerics.put(name, generics);
          return null;
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String descriptor, String generics, String[] exceptions) {
          if ((access & (Opcodes.ACC_ABSTRACT | Opcodes.ACC_NATIVE)) == 0) signatures.add(name + descriptor);
          return null;
        }
      }, ClassReader.SKIP_CODE);
      return new ClassFile(reader, signatures, fieldGenerics, annotations.stream().anyMatch(MethodFlow::isCacheAnnotation));
    } catch (IOException | RuntimeException unreadable) {
      throw new IllegalStateException(owner + " is unreadable");
    }
  }
}
