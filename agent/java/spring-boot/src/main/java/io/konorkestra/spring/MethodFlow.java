package io.konorkestra.spring;

import io.konorkestra.spring.Origin.Kind;
import io.konorkestra.spring.StartupCode.Call;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.Type;

/** Follows the values of one method, and finds those that outlive the call. */
final class MethodFlow extends OperandStack {
  private static final Pattern LOOKUP = Pattern.compile(
      "org/springframework/(core/env/|boot/context/properties/bind/Binder).*|org/springframework/.*\\.get(Bean|Object|IfAvailable)");
  private static final Pattern KEYED = Pattern.compile("org/springframework/(core/env/.*\\.(\\w+Property|resolve\\w+)|.*/Binder\\.bind.*)");
  /** These calls do not copy the properties of an argument. */
  private static final Pattern NO_COPY = Pattern.compile("(java/(util|io/PrintStream|lang/(System|Object))|org/slf4j|kotlin/jvm"
      + "|org/apache/(commons/)?logging|org/springframework/util/Assert).*");
  /** The patterns below find the caches of these packages. Any other library may keep each argument. */
  private static final Pattern PLATFORM = Pattern.compile(
      "\\[.*|(javax?|jakarta|jdk|kotlin|reactor|org/(springframework|slf4j|apache/(commons/)?logging)|com/fasterxml|tools/jackson)/.*");
  private static final Pattern PROVIDER = Pattern.compile("/ObjectProvider<[+-]?L([^;<]+)");
  /** Marks a method reference such as {@code environment::getProperty}. The call that receives it is its site. */
  private static final Origin LOOKUP_REFERENCE = new Origin(Kind.SITE, "");
  /** The JDK's methods of this name create a new object. */
  private static final Pattern SINGLETON = Pattern.compile("(?!java).*\\.(getInstance|instance)\\(\\).*");
  private static final Pattern STORES = Pattern.compile("set.*|compareAndSet|(get|update)And(Set|Update|Get)|.*IfAbsent|complete");
  private static final Pattern ADDS = Pattern.compile("(put|add|offer|push|compute|merge|register|init|configure).*");
  private static final Pattern REPEATS = Pattern.compile("schedule(AtFixedRate|WithFixedDelay)\\(.*|schedule\\(.*/Trigger;\\).*");
  private static final Pattern MUTATES = Pattern.compile(
      "java/util/(concurrent/.*|\\w*(Iterator|Queue|Deque|List|Stack|Set|Map))\\.(?!get(?!And)|is|contains|size|to|of).*");
  /** Excludes the tests of data, such as {@code page.isLast()}. */
  private static final Pattern FLAG = Pattern.compile("get|interrupted|is(?!(Empty|Blank|Present|Last|AfterLast)$).*");

  private record Load(int at, int assignedAt, Operand value) {}

  final Set<Origin> kept = new HashSet<>();
  /** The methods and lambdas that this method runs. It also keeps what they keep. */
  final Set<MethodFlow> runs = new HashSet<>();
  /** The classes whose properties this method may copy through reflection, and the fixed collections whose entries it may copy. */
  final Set<String> copies = new HashSet<>();
  final Operand result = new Operand();
  final List<Operand> parameters = new ArrayList<>();
  /** Whether the method changes a field, an array or a collection. */
  boolean mutates;
  private final KeptValues program;
  final String owner;
  final String name;
  private final Map<Label, Integer> labels = new HashMap<>();
  private final Map<Integer, Integer> assignments = new HashMap<>();
  private final List<Operand> conditions = new ArrayList<>();
  private final List<Load> loads = new ArrayList<>();
  private final List<Operand> collections = new ArrayList<>();
  /** Orders the labels and variable accesses. */
  private int position;
  private int line = -1;
  private boolean isCached;

  MethodFlow(KeptValues program, String owner, String name, String descriptor, String generics, boolean isStatic, boolean isCached) {
    this.program = program;
    this.owner = owner;
    this.name = name;
    this.isCached = isCached;
    List<Type> types = new ArrayList<>(List.of(Type.getArgumentTypes(descriptor)));
    if (!isStatic) types.add(0, Type.getObjectType(owner));
    Matcher providers = PROVIDER.matcher(generics == null ? "" : generics);
    int slot = 0;
    for (Type type : types) {
      Operand parameter = typed(new Operand(), type);
      parameter.origins.add(new Origin(Kind.PARAMETER, String.valueOf(parameters.size())));
      if (type.getDescriptor().endsWith("/ObjectProvider;") && providers.find()) parameter.provided = providers.group(1);
      parameters.add(parameter);
      locals.put(slot, parameter);
      slot += type.getSize();
    }
  }

  static boolean isCacheAnnotation(String descriptor) {
    return descriptor.endsWith("/Cacheable;") || descriptor.endsWith("/Caching;") || descriptor.endsWith("/CacheResult;");
  }

  @Override
  public AnnotationVisitor visitAnnotation(String descriptor, boolean isVisible) {
    isCached |= isCacheAnnotation(descriptor);
    return null;
  }

  @Override
  public void visitLineNumber(int number, Label start) {
    line = number;
  }

  @Override
  public void visitLabel(Label label) {
    labels.put(label, ++position);
    super.visitLabel(label);
  }

  @Override
  public void visitVarInsn(int opcode, int index) {
    super.visitVarInsn(opcode, index);
    if (opcode <= ALOAD) loads.add(new Load(++position, assignments.getOrDefault(index, 0), top()));
    else assignments.put(index, ++position);
  }

  @Override
  public void visitTypeInsn(int opcode, String type) {
    if (opcode != CHECKCAST) compute(opcode == NEW ? 0 : 1, 1);
    else if (top() != null) typed(top(), Type.getObjectType(type));
  }

  @Override
  public void visitJumpInsn(int opcode, Label target) {
    if (opcode != GOTO) {
      List<Operand> tested = pop(opcode >= IF_ICMPEQ && opcode <= IF_ACMPNE ? 2 : 1);
      conditions.add(tested.size() == 1 ? tested.get(0) : Operand.of(tested));
    } else if (top() != null && !conditions.isEmpty()) {
      // The result of `a ? b : c` depends on a.
      Operand chosen = Operand.of(List.of(conditions.getLast()));
      push(Operand.either(pop(1).get(0), chosen), 1);
    }
    if (labels.containsKey(target)) closeLoop(labels.get(target));
    jump(target, opcode == GOTO);
  }

  @Override
  public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... cases) {
    visitLookupSwitchInsn(otherwise, null, cases);
  }

  @Override
  public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] cases) {
    conditions.add(pop(1).get(0));
    for (Label one : cases) jump(one, false);
    jump(otherwise, true);
  }

  /** A loop may run for any time, so it keeps the variables that were assigned before it. A for-each loop ends with its own collection. */
  private void closeLoop(int start) {
    List<Operand> carried = loads.stream().filter(one -> one.at() > start && one.assignedAt() < start).map(Load::value).toList();
    for (Operand value : carried) if (!(value.isIterator && value == carried.get(0))) kept.addAll(value.contents());
  }

  @Override
  void onReturn(Operand value) {
    result.origins.addAll(value.origins);
    for (Operand condition : conditions) result.origins.addAll(condition.origins);
    result.deferred.addAll(value.deferred);
    result.isShared |= value.isShared;
    if (value.type != null) result.type = value.type;
    if (isCached) kept.addAll(result.contents());
  }

  @Override
  void push(Operand value, int slots) {
    program.spend(1 + value.origins.size());
    super.push(value, slots);
  }

  @Override
  public void visitEnd() {
    super.visitEnd();
    List.of(labels, assignments).forEach(Map::clear);
    for (Operand value : collections) {
      program.aliases.computeIfAbsent(value.collection, absent -> new HashSet<>()).addAll(value.fields);
      if (value.uses > 0 || value.fields.isEmpty()) copies.add(value.collection);
    }
    List.of(conditions, loads, collections).forEach(List::clear);
    if (name.equals("nextExecution")) program.addTrigger(owner, this);
  }

  @Override
  void onArrayStore(Operand array, Operand value) {
    mutates |= !array.origins.isEmpty();
    store(array, value.contents());
  }

  @Override
  public void visitFieldInsn(int opcode, String holder, String field, String descriptor) {
    Type type = Type.getType(descriptor);
    Operand value = opcode == PUTFIELD || opcode == PUTSTATIC ? pop(type.getSize()).get(0) : null;
    boolean isStatic = opcode == GETSTATIC || opcode == PUTSTATIC;
    Operand target = isStatic ? new Operand() : pop(1).get(0);
    target.isShared |= isStatic;
    Origin member = new Origin(Kind.MEMBER, StartupCode.member(holder, field));
    String generics = program.genericsOf(holder, field);
    if (value == null) {
      Operand read = Operand.of(List.of(target));
      read.origins.add(member);
      read.holders.add(target);
      Matcher provider = PROVIDER.matcher(generics == null ? "" : generics);
      if (provider.find()) read.provided = provider.group(1);
      read.isShared = target.isShared;
      read.isFlag = type.getSort() == Type.BOOLEAN;
      push(typed(read, type), type.getSize());
      return;
    }
    mutates |= !name.equals("<init>");
    if (descriptor.startsWith("Ljava/util/") && program.isSingleton(holder)) value = value.storeIn(Set.of(member.name()));
    // A sum such as `total += fee` takes a new value each time.
    if (value.origins.contains(member) && type.getSort() < Type.ARRAY) return;
    program.hand(owner, value.deferred);
    Set<Origin> stored = value.contents();
    // After `if (client == null)`, each further condition chooses what is stored.
    conditions.stream().dropWhile(one -> !one.origins.contains(member)).skip(1)
        .filter(one -> type.getSort() == Type.OBJECT).forEach(one -> stored.addAll(one.origins));
    store(target, stored);
  }

  @Override
  public void visitMethodInsn(int opcode, String holder, String method, String descriptor, boolean isInterface) {
    boolean hasReceiver = opcode != INVOKESTATIC;
    List<Operand> arguments = popArguments(descriptor, hasReceiver);
    List<MethodFlow> callees = program.resolve(holder, method + descriptor, opcode == INVOKEVIRTUAL || opcode == INVOKEINTERFACE);
    Operand value = new Operand();
    value.collection = program.code.collections.get(new Call(holder, method + descriptor));
    if (value.collection != null) collections.add(value);
    for (int index = 0; callees.size() == 1 && index < arguments.size(); index++) {
      Operand parameter = callees.get(0).parameters.get(index);
      if (parameter.uses == 0 && !parameter.fields.isEmpty()) arguments.set(index, arguments.get(index).storeIn(parameter.fields));
    }
    Type[] types = Type.getArgumentTypes(descriptor);
    for (int index = 0; index < types.length; index++) {
      Operand argument = arguments.get(index + (hasReceiver ? 1 : 0));
      if (!callees.isEmpty()) program.hand(holder, argument.deferred);
      boolean losesType = !program.isInspected(holder) || types[index].getDescriptor().equals("Ljava/lang/Object;");
      if (argument.type == null || !losesType || NO_COPY.matcher(holder).matches()) continue;
      copies.add(argument.type);
      value.origins.add(new Origin(Kind.COPY, argument.type));
    }
    if (callees.isEmpty()) callUnknown(holder, method, descriptor, arguments, hasReceiver, value);
    for (MethodFlow callee : callees) call(callee, arguments, value);
    if (KEYED.matcher(holder + "." + method).matches() && !(method.endsWith("Property") && arguments.stream().limit(2).anyMatch(one -> one.text != null)))
      value.origins.add(Origin.COMPUTED_KEY);
    // The caller's line replaces that of a helper method, which may also serve reads that are not kept.
    boolean isHelper = callees.stream().anyMatch(MethodFlow::returnsLookup);
    if (isHelper || LOOKUP.matcher(holder + "." + method).matches()) {
      value.origins.add(Origin.site(owner, name, line, method));
      arguments.stream().filter(one -> one.text != null).limit(1).forEach(one -> value.origins.add(new Origin(Kind.KEY, one.text)));
    }
    Type returned = Type.getReturnType(descriptor);
    value.isIterator = method.equals("iterator");
    value.isFlag = descriptor.equals("()Z") && FLAG.matcher(method).matches();
    push(typed(value, returned), returned.getSize());
  }

  long estimateBytes() {
    int origins = kept.size() + result.origins.size() + parameters.stream().mapToInt(one -> one.origins.size()).sum();
    return 1200 + 420L * parameters.size() + 60L * (origins + runs.size());
  }

  private boolean returnsLookup() {
    return result.origins.stream().anyMatch(origin -> origin.kind() == Kind.SITE);
  }

  private void run(MethodFlow callee, List<Operand> arguments) {
    runs.add(callee);
    mutates |= callee.mutates;
    for (int index = 0; index < Math.min(arguments.size(), callee.parameters.size()); index++)
      if (callee.kept.contains(new Origin(Kind.PARAMETER, String.valueOf(index)))) kept.addAll(arguments.get(index).origins);
  }

  private void call(MethodFlow callee, List<Operand> arguments, Operand value) {
    run(callee, arguments);
    value.origins.addAll(substitute(callee.result.origins, arguments, false));
    value.deferred.addAll(substitute(callee.result.deferred, arguments, true));
    value.isShared |= callee.result.isShared;
    for (int index = 0; index < Math.min(arguments.size(), callee.parameters.size()); index++) {
      Set<Origin> stored = new HashSet<>(callee.parameters.get(index).origins);
      stored.remove(new Origin(Kind.PARAMETER, String.valueOf(index)));
      store(arguments.get(index), substitute(stored, arguments, true));
    }
  }

  /** Assumes that the result depends on every argument, and that each lambda runs. */
  private void callUnknown(String holder, String method, String descriptor, List<Operand> arguments, boolean hasReceiver, Operand value) {
    List<Operand> passed = arguments.subList(hasReceiver ? 1 : 0, arguments.size());
    Set<Origin> copied = Set.copyOf(value.origins);
    Set<Origin> inputs = new HashSet<>(copied);
    boolean isLibrary = !program.isInspected(holder) && !PLATFORM.matcher(holder).matches() && !holder.matches("io/konorkestra/\\w+");
    for (Operand argument : passed) {
      inputs.addAll(argument.contents());
      if (isLibrary || method.equals("forEach")) kept.addAll(argument.contents());
      if (REPEATS.matcher(method + descriptor).matches() || (holder + "." + method).equals("java/lang/System.setProperty")) kept.addAll(argument.contents());
      // An Optional, a future or a stream passes its contents to the lambda.
      if (hasReceiver && argument.keepsArgument) kept.addAll(arguments.get(0).origins);
      inputs.addAll(argument.deferred);
      if (inputs.remove(LOOKUP_REFERENCE)) inputs.addAll(List.of(Origin.site(owner, name, line, method), Origin.COMPUTED_KEY));
      // A library that wraps a supplier may call it only once.
      if (isLibrary || Type.getReturnType(descriptor).getClassName().matches(".*(Supplier|Lazy)")) kept.addAll(argument.deferred);
      // The target of a copy, as in copyProperties(source, target).
      if (descriptor.endsWith(")V") && argument != passed.get(0)) store(argument, copied);
    }
    value.origins.addAll(inputs);
    value.isShared |= !hasReceiver && SINGLETON.matcher(holder + "." + method + descriptor).matches();
    if (!hasReceiver) return;
    mutates |= MUTATES.matcher(holder + "." + method).matches();
    Operand receiver = arguments.get(0);
    value.origins.addAll(receiver.origins);
    value.origins.addAll(receiver.deferred);
    // The compiler omits the cast if the result is passed on as an Object.
    if (receiver.provided != null && method.startsWith("get")) typed(value, Type.getObjectType(receiver.provided));
    if (descriptor.startsWith("()") && !holder.startsWith("java/")) value.origins.add(new Origin(Kind.MEMBER, StartupCode.getter(holder, method)));
    if (holder.matches("java/util/(function/.*|concurrent/Callable)")) value.origins.add(new Origin(Kind.CALLBACK, owner));
    boolean isGuarded = conditions.stream().anyMatch(one -> (one.isFlag && one.isShared)
        || receiver.origins.stream().anyMatch(origin -> origin.kind() == Kind.MEMBER && one.origins.contains(origin)));
    boolean isLoaded = holder.endsWith("Cache") && passed.stream().anyMatch(one -> !one.deferred.isEmpty());
    boolean isStore = STORES.matcher(method).matches() && (isGuarded || !holder.endsWith("ThreadLocal"));
    if (isLoaded || isStore || (isGuarded && ADDS.matcher(method).matches())) store(receiver, inputs);
    // A builder or a local collection holds its arguments. A shared service, such as an HTTP client, only uses them.
    else if (!receiver.isShared && receiver.holders.stream().noneMatch(one -> one.type != null)) receiver.receive(inputs);
  }

  @Override
  public void visitInvokeDynamicInsn(String method, String descriptor, Handle bootstrap, Object... constants) {
    List<Operand> captured = popArguments(descriptor, false);
    Operand value = Operand.of(captured);
    Type type = Type.getReturnType(descriptor);
    push(value, type.getSize());
    if (constants.length < 2 || !(constants[1] instanceof Handle target)) return;
    List<MethodFlow> bodies = program.resolve(target.getOwner(), target.getName() + target.getDesc(), true);
    String collection = program.code.collections.get(new Call(target.getOwner(), target.getName() + target.getDesc()));
    if (collection != null) copies.add(collection);
    // A change listener stores each new value.
    if (type.getClassName().equals("io.konorkestra.Listener")) return;
    if (LOOKUP.matcher(target.getOwner() + "." + target.getName()).matches()) value.deferred.add(LOOKUP_REFERENCE);
    if (target.getTag() == H_NEWINVOKESPECIAL) captured.add(0, new Operand());
    for (MethodFlow body : bodies) {
      run(body, captured);
      if (type.getClassName().equals("org.springframework.scheduling.Trigger")) program.addTrigger(owner, body);
      value.keepsArgument |= body.kept.stream().anyMatch(one -> one.kind() == Kind.PARAMETER && Integer.parseInt(one.name()) >= captured.size());
      Operand returned = target.getTag() == H_NEWINVOKESPECIAL ? body.parameters.get(0) : body.result;
      value.deferred.addAll(substitute(returned.contents(), captured, true));
    }
  }

  private void store(Operand target, Set<Origin> stored) {
    boolean isOwn = target.isShared || target.origins.contains(new Origin(Kind.PARAMETER, "0"));
    if (isOwn && stored.contains(new Origin(Kind.CALLBACK, owner))) program.addMemoizer(owner);
    if (target.isShared) kept.addAll(stored);
    else target.receive(stored);
  }

  private Operand typed(Operand value, Type type) {
    if (type.getSort() != Type.OBJECT || !program.isInspected(type.getInternalName())) return value;
    value.type = type.getInternalName();
    value.isShared |= program.isSingleton(value.type);
    return value;
  }

  private Set<Origin> substitute(Set<Origin> origins, List<Operand> arguments, boolean includesSites) {
    program.spend(origins.size());
    Set<Origin> known = new HashSet<>();
    for (Origin origin : origins) {
      int index = origin.kind() == Kind.PARAMETER ? Integer.parseInt(origin.name()) : -1;
      if (index >= 0) known.addAll(index < arguments.size() ? arguments.get(index).origins : Set.of());
      else if (includesSites || origin.kind() != Kind.SITE) known.add(origin);
    }
    return known;
  }
}
