package io.konorkestra.spring;

import io.konorkestra.spring.Origin.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Finds the arguments that a library stores only on its first call. Other stores do not count: loggers, buffers and pools store almost
 * every argument, but the next call still uses the new one.
 */
final class LibraryCaches {
  /** Counts the application's call. */
  private static final int DEPTH_MAX = 4;
  /** {@link MethodFlow} knows the platform's caches by their names. Jackson caches by type. */
  private static final Pattern PLATFORM = Pattern.compile("(\\[|java/|jdk/|org/springframework/|com/fasterxml/|tools/jackson/).*");
  private static final Pattern FILLS = Pattern.compile("java/util/.*\\.(\\w+IfAbsent|compareAndSet)");
  private static final Pattern WRITES = Pattern.compile("java/util/.*\\.(set|put|compareAndSet|getAndSet)");
  /** These return their last argument only if their first has no value. */
  private static final Pattern DEFAULTS = Pattern.compile("requireNonNullElse(Get)?|orElse(Get)?|(default|get)IfNull|firstNonNull");

  /** The positions of the cached arguments, by the lifetime of the cache. The receiver is first. */
  record Cached(Set<Integer> inClass, Set<Integer> inReceiver, Set<Write> writes) {
    Cached() {
      this(new HashSet<>(), new HashSet<>(), new HashSet<>());
    }
  }

  /** A store in a lasting field. The guard may be in the caller. */
  private record Write(Set<Origin> field, boolean isStatic, Set<Integer> positions, boolean isZero) {}

  /** A flag guards both branches of its test, but each has its own label. */
  private record Guard(Label branch, Origin field) {}

  private record Choice(int position, Set<Guard> guards) {}

  private final KeptValues program;
  private final ClassLoader loader;
  private final Map<String, Optional<ClassReader>> classes = new HashMap<>();
  private final Map<String, Cached> methods = new HashMap<>();

  LibraryCaches(KeptValues program, ClassLoader loader) {
    this.program = program;
    this.loader = loader;
  }

  /** A call of an interface reaches each singleton that implements it. */
  Cached of(String owner, String signature) {
    return of(owner, signature, 1);
  }

  private Cached of(String owner, String signature, int depth) {
    String id = depth + owner + "." + signature;
    if (methods.containsKey(id)) return methods.get(id);
    Cached cached = new Cached();
    if (depth > DEPTH_MAX || PLATFORM.matcher(owner).matches()) return cached;
    methods.put(id, cached);
    program.reserve(400);
    follow(owner, signature, depth, cached);
    for (String type : program.code.libraryBeans.getOrDefault(owner, Set.of())) follow(type, signature, depth, cached);
    return cached;
  }

  private void follow(String owner, String signature, int depth, Cached cached) {
    ClassReader reader = PLATFORM.matcher(owner).matches() ? null : classes.computeIfAbsent(owner, this::parse).orElse(null);
    if (reader == null) return;
    boolean[] isDeclared = {false};
    program.spend(1 + reader.getItemCount() / 40);
    reader.accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
      @Override
      public MethodVisitor visitMethod(int access, String name, String descriptor, String generics, String[] exceptions) {
        if (!signature.equals(name + descriptor)) return null;
        isDeclared[0] = true;
        return new Flow(descriptor, (access & Flow.ACC_STATIC) != 0, depth, cached);
      }
    }, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
    if (!isDeclared[0]) follow(reader.getSuperName(), signature, depth, cached);
  }

  private Optional<ClassReader> parse(String owner) {
    try (InputStream bytes = loader.getResourceAsStream(owner + ".class")) {
      if (bytes == null) return Optional.empty();
      ClassReader reader = new ClassReader(bytes);
      program.reserve(60L * reader.getItemCount());
      return Optional.of(reader);
    } catch (IOException | IllegalArgumentException unreadable) {
      throw new IllegalStateException(owner + " is unreadable");
    }
  }

  /** Follows the parameters of one method. A value is shared if it comes from a static field. */
  private final class Flow extends OperandStack {
    private final int depth;
    private final Cached cached;
    private final Operand receiver;
    /** The fields that are null, or flags, until each label. */
    private final Map<Label, Set<Origin>> guards = new HashMap<>();
    /** The fields that are null from each label on. */
    private final Map<Label, Set<Origin>> laterGuards = new HashMap<>();
    /** The fields that follow an argument: the method compares them with it, or also stores it if they have a value. */
    private final Set<Origin> refreshed = new HashSet<>();
    /** What the method stores under each guard. */
    private final Map<Origin, Cached> stored = new HashMap<>();
    /** The parameters as a branch has chosen them, with the guards of that branch. */
    private final Map<Origin, Choice> choices = new HashMap<>();
    /** The last constant null, false or 0. */
    private Operand zero;

    Flow(String descriptor, boolean isStatic, int depth, Cached cached) {
      this.depth = depth;
      this.cached = cached;
      List<Type> types = new ArrayList<>(List.of(Type.getArgumentTypes(descriptor)));
      if (!isStatic) types.add(0, Type.getType(Object.class));
      for (int index = 0, slot = 0; index < types.size(); slot += types.get(index++).getSize()) {
        locals.put(slot, new Operand());
        if (isStatic || index > 0) locals.get(slot).origins.add(new Origin(Kind.PARAMETER, String.valueOf(index)));
      }
      receiver = isStatic ? null : locals.get(0);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
      if (opcode == GOTO) chooseTop();
      Operand tested = Operand.of(opcode == GOTO ? List.of() : pop(opcode >= IF_ICMPEQ && opcode <= IF_ACMPNE ? 2 : 1));
      if (!positionsIn(tested).isEmpty()) refreshed.addAll(tested.origins);
      else if (opcode != GOTO && (opcode <= IFNE || opcode >= IFNULL)) {
        if (opcode != IFNULL) guards.computeIfAbsent(target, absent -> new HashSet<>()).addAll(tested.origins);
        if (opcode != IFNONNULL) laterGuards.computeIfAbsent(target, absent -> new HashSet<>()).addAll(tested.origins);
      }
      jump(target, opcode == GOTO);
    }

    @Override
    public void visitLabel(Label label) {
      if (isReachable) chooseTop();
      guards.remove(label);
      // After an early return, the guard holds for the rest of the method.
      if (!isReachable && laterGuards.containsKey(label)) guards.put(new Label(), laterGuards.get(label));
      super.visitLabel(label);
    }

    @Override
    public void visitVarInsn(int opcode, int index) {
      if (opcode >= ISTORE) chooseTop();
      super.visitVarInsn(opcode, index);
    }

    @Override
    public void visitInsn(int opcode) {
      super.visitInsn(opcode);
      if (opcode == ACONST_NULL || opcode == ICONST_0) zero = top();
    }

    @Override
    public void visitFieldInsn(int opcode, String holder, String field, String descriptor) {
      Type type = Type.getType(descriptor);
      Operand value = opcode == PUTFIELD || opcode == PUTSTATIC ? pop(type.getSize()).get(0) : null;
      Operand target = opcode == GETSTATIC || opcode == PUTSTATIC ? null : pop(1).get(0);
      Operand slot = target == null ? new Operand() : Operand.of(List.of(target));
      slot.isShared = target == null || target.isShared;
      // A number is a counter or a position, and not a guard.
      boolean canGuard = type.getSort() == Type.BOOLEAN || type.getSort() >= Type.ARRAY;
      if (isLasting(target)) slot.origins.add(new Origin(Kind.MEMBER, StartupCode.member(holder, field)));
      if (value == null) push(slot, type.getSize());
      else if (isLasting(target)) {
        Write write = new Write(canGuard ? slot.origins : Set.of(), slot.isShared, positionsIn(value), value == zero);
        if (slot.origins.stream().noneMatch(value.origins::contains)) write(write, openGuards());
        // A value that includes the field accumulates, unless only a guarded branch adds the argument.
        else if (!guardsOf(value).isEmpty()) write(write, guardsOf(value));
      }
    }

    @Override
    public void visitMethodInsn(int opcode, String holder, String method, String descriptor, boolean isInterface) {
      List<Operand> arguments = popArguments(descriptor, opcode != INVOKESTATIC);
      if (arguments.size() == 2 && DEFAULTS.matcher(method).matches() && positionsIn(arguments.get(0)).isEmpty())
        arguments.set(1, chosen(arguments.get(1), Map.of(new Label(), arguments.get(0).origins)));
      Operand target = opcode == INVOKESTATIC ? new Operand() : arguments.get(0);
      Operand value = Operand.of(arguments);
      if (target == receiver && arguments.size() == 1) value.origins.add(new Origin(Kind.MEMBER, StartupCode.getter(holder, method)));
      if (isLasting(target) && arguments.size() > 1) {
        Operand last = arguments.get(arguments.size() - 1);
        // A cache with the argument as its key holds an entry for each value.
        Set<Integer> unkeyed = positionsIn(last);
        unkeyed.removeAll(positionsIn(Operand.of(arguments.subList(1, arguments.size() - 1))));
        if (FILLS.matcher(holder + "." + method).matches()) cacheOf(target.isShared, cached).addAll(unkeyed);
        if (WRITES.matcher(holder + "." + method).matches())
          write(new Write(Set.copyOf(target.origins), target.isShared, unkeyed, last == zero),
              guardsOf(last).isEmpty() ? openGuards() : guardsOf(last));
      }
      if (!positionsIn(value).isEmpty()) {
        Cached callee = of(holder, method + descriptor, depth + 1);
        cached.inClass().addAll(positionsIn(arguments, callee.inClass()));
        if (isLasting(target)) cacheOf(target.isShared, cached).addAll(positionsIn(arguments, callee.inReceiver()));
        for (Write one : callee.writes())
          if (one.isStatic() || target == receiver)
            write(new Write(one.field(), one.isStatic(), positionsIn(arguments, one.positions()), one.isZero()), openGuards());
      }
      // A constructor or a builder holds its arguments.
      if (!isLasting(target)) target.origins.addAll(value.origins);
      push(value, Type.getReturnType(descriptor).getSize());
    }

    private Set<Origin> openGuards() {
      return guards.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
    }

    /** A branch ends, and its result may be stored after the guard has closed. */
    private void chooseTop() {
      if (top() != null) replaceTop(chosen(top(), guards));
    }

    private Operand chosen(Operand value, Map<Label, Set<Origin>> branches) {
      if (branches.isEmpty() || positionsIn(value).isEmpty()) return value;
      Set<Guard> open = new HashSet<>();
      branches.forEach((branch, fields) -> fields.forEach(field -> open.add(new Guard(branch, field))));
      Operand chosen = Operand.of(List.of(value));
      for (Origin origin : value.origins) {
        if (origin.kind() != Kind.PARAMETER) continue;
        Choice choice = new Choice(choiceOf(origin).position(), new HashSet<>(open));
        choice.guards().addAll(choiceOf(origin).guards());
        program.reserve(100 + 40L * choice.guards().size());
        Origin marked = new Origin(Kind.PARAMETER, "choice " + choices.size());
        choices.put(marked, choice);
        chosen.origins.remove(origin);
        chosen.origins.add(marked);
      }
      return chosen;
    }

    private Choice choiceOf(Origin parameter) {
      return choices.containsKey(parameter) ? choices.get(parameter) : new Choice(Integer.parseInt(parameter.name()), Set.of());
    }

    /** Returns the guards under which every parameter has entered the value. */
    private Set<Origin> guardsOf(Operand value) {
      List<Choice> all = value.origins.stream().filter(one -> one.kind() == Kind.PARAMETER).map(this::choiceOf).toList();
      Set<Guard> common = new HashSet<>(all.isEmpty() ? Set.of() : all.get(0).guards());
      for (Choice one : all) common.retainAll(one.guards());
      return common.stream().map(Guard::field).collect(Collectors.toSet());
    }

    private void write(Write write, Set<Origin> open) {
      program.reserve(200);
      cached.writes().add(write);
      if (!write.positions().isEmpty() && write.field().stream().noneMatch(open::contains)) refreshed.addAll(write.field());
      for (Origin guard : open) cacheOf(write.isStatic(), stored.computeIfAbsent(guard, absent -> new Cached())).addAll(write.positions());
    }

    @Override
    public void visitEnd() {
      super.visitEnd();
      stored.forEach((guard, one) -> {
        // A method that sets a guard and also clears it uses it as a lock.
        long states = cached.writes().stream().filter(write -> write.field().contains(guard)).map(Write::isZero).distinct().count();
        if (states != 1 || refreshed.contains(guard)) return;
        cached.inClass().addAll(one.inClass());
        cached.inReceiver().addAll(one.inReceiver());
      });
    }

    /** Returns whether the object outlives the call. Null stands for a class. */
    private boolean isLasting(Operand target) {
      return target == null || target == receiver || (positionsIn(target).isEmpty() && !target.origins.isEmpty());
    }

    private static Set<Integer> cacheOf(boolean isStatic, Cached caches) {
      return isStatic ? caches.inClass() : caches.inReceiver();
    }

    private Set<Integer> positionsIn(List<Operand> arguments, Set<Integer> indexes) {
      return positionsIn(Operand.of(indexes.stream().map(arguments::get).toList()));
    }

    private Set<Integer> positionsIn(Operand value) {
      Set<Integer> positions = new HashSet<>();
      for (Origin origin : value.origins) if (origin.kind() == Kind.PARAMETER) positions.add(choiceOf(origin).position());
      return positions;
    }

    @Override
    public void visitInvokeDynamicInsn(String method, String descriptor, Handle bootstrap, Object... constants) {
      push(Operand.of(popArguments(descriptor, false)), Type.getReturnType(descriptor).getSize());
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
      if (opcode != CHECKCAST) compute(opcode == NEW ? 0 : 1, 1);
    }

    @Override
    public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... cases) {
      visitLookupSwitchInsn(otherwise, null, cases);
    }

    @Override
    public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] cases) {
      pop(1);
      for (Label one : cases) jump(one, false);
      jump(otherwise, true);
    }

    @Override
    void onArrayStore(Operand array, Operand value) {
      if (!isLasting(array)) array.origins.addAll(value.origins);
    }

    @Override
    void onReturn(Operand value) {}

    @Override
    void onVoidReturn() {}
  }
}
