package io.konorkestra.spring;

import io.konorkestra.spring.Origin.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the fields and getters that the application's own code reads while it creates singletons. It inspects bytecode,
 * because recording getter calls would require replacing the application's objects by proxies.
 */
final class StartupCode {
  private static final Pattern STARTUP_ANNOTATION = Pattern.compile(".*/(PostConstruct|Autowired|Inject|Resource);");
  private static final Pattern STARTUP_SIGNATURE = Pattern.compile("(<init>|afterPropertiesSet|afterSingletonsInstantiated)\\(.*"
      + "|run\\(\\[Ljava/lang/String;\\)V|.*/(ApplicationArguments|(ApplicationReady|ApplicationStarted|ContextRefreshed)Event);.*");
  private static final Pattern GETTER = Pattern.compile("^(get|is)(?=[A-Z])");
  private static final Set<String> LOGGERS = Set.of("Lorg/slf4j/Logger;", "Lorg/apache/commons/logging/Log;", "Lorg/apache/logging/log4j/Logger;");
  /** Bounds the time and the memory of the scan. A step is a constant of a parsed class, or a followed call. */
  private static final long STEPS_MAX = Math.min(2_000_000, Runtime.getRuntime().maxMemory() / 400);

  /** The signature is a method's name and descriptor. */
  record Call(String owner, String signature) {}

  private record ClassFile(String parent, Map<String, Body> methods) {}

  private final ConfigurableListableBeanFactory factory;
  private final OwnClasses own;
  private final Map<String, ClassFile> classes = new HashMap<>();
  private final Set<String> members = new HashSet<>();
  private final Set<String> storedTypes = new HashSet<>();
  /** The classes of the singletons that implement each interface, or extend each class. */
  private final Map<String, Set<String>> implementations = new HashMap<>();
  private final List<TypedRead> typedReads = new ArrayList<>();
  private final Set<Call> visited = new HashSet<>();
  /** The getters of fixed collections that startup code calls. {@link MethodFlow} decides whether such a call reads the entries. */
  final Map<Call, String> collections = new HashMap<>();
  private final Set<String> singletons = new HashSet<>();
  private final Set<String> roots;
  private final int singletonCount;
  private final int callerCount;
  private final boolean isEnabled;
  private long steps;
  private boolean isIncomplete;
  /** Null until it is needed. */
  private Inspection inspection;

  /** @param callers classes that have read properties after startup */
  StartupCode(ConfigurableListableBeanFactory factory, Set<String> callers, boolean isEnabled) {
    this.factory = factory;
    this.isEnabled = isEnabled;
    roots = new HashSet<>(callers);
    callerCount = roots.size();
    singletonCount = factory.getSingletonCount();
    own = new OwnClasses(factory.getBeanClassLoader());
    for (String bean : factory.getBeanDefinitionNames()) {
      if (!(factory.getBeanDefinition(bean) instanceof AnnotatedBeanDefinition definition)) continue;
      String type = definition.getMetadata().getClassName();
      roots.add(type.replace('.', '/'));
      // Spring gives short names to main classes and scanned components, and full class names to imported ones.
      String parent = ClassUtils.getPackageName(type);
      if (definition.getFactoryMethodName() == null && (parent.isEmpty() || !bean.contains(type))) own.addComponent(type);
    }
    if (!isEnabled) return;
    Deque<Call> queue = new ArrayDeque<>();
    for (String bean : factory.getBeanDefinitionNames())
      // A prototype lives as long as the singleton that holds it.
      if (factory.containsSingleton(bean) || (factory.getMergedBeanDefinition(bean).isPrototype()
          && Stream.of(factory.getDependentBeans(bean)).anyMatch(factory::containsSingleton))) addEntryPoints(bean, queue);
    while (!queue.isEmpty() && ++steps <= STEPS_MAX) {
      Call call = queue.pop();
      if (call.signature().contains("()")) members.add(getter(call.owner(), call.signature().replaceFirst("\\(.*", "")));
      if (!visited.add(call) || !isInspected(call.owner())) continue;
      ClassFile file = classes.computeIfAbsent(call.owner(), this::parse);
      Body body = file.methods().get(call.signature());
      for (String type : implementationsOf(call.owner())) queue.add(new Call(type, call.signature()));
      if (body == null) queue.add(new Call(file.parent(), call.signature()));
      else {
        members.addAll(body.members);
        storedTypes.addAll(body.storedTypes);
        // A method that catches exceptions may tolerate an invalid value.
        if (!body.catches) typedReads.addAll(body.typedReads);
        body.calls.stream().filter(one -> collections.computeIfAbsent(one, this::fixedCollection) == null).forEach(queue::add);
        body.logged.stream().filter(one -> !isPlainGetter(one)).forEach(queue::add);
      }
    }
    if (steps <= STEPS_MAX) return;
    isIncomplete = true;
    System.getLogger("io.konorkestra").log(System.Logger.Level.WARNING, "The startup code is too large to inspect, so each bound property needs a restart");
  }

  private boolean isPlainGetter(Call call) {
    Body body = isInspected(call.owner()) ? classes.computeIfAbsent(call.owner(), this::parse).methods().get(call.signature()) : null;
    return body != null && body.calls.isEmpty() && body.assigned.isEmpty();
  }

  /** Returns the getter's member if it is a fixed collection, or null. A rebinding fills it, and replaces neither it nor its owner. */
  private String fixedCollection(Call call) {
    if (!call.signature().matches("get\\w+\\(\\)Ljava/util/(Map|List|Set);") || !isApplication(call.owner()) || !isPlainGetter(call)) return null;
    Map<String, Body> methods = classes.get(call.owner()).methods();
    String member = getter(call.owner(), call.signature().replaceFirst("\\(.*", ""));
    boolean isFixed = methods.entrySet().stream().allMatch(one -> one.getKey().startsWith("<init>") ? one.getKey().equals("<init>()V")
        : one.getValue().assigned.stream().noneMatch(field -> member(call.owner(), field).equals(member)));
    return isFixed && implementationsOf(call.owner()).isEmpty() && methods.get(call.signature()).members.equals(Set.of(member)) ? member : null;
  }

  /** Returns false once a lazy singleton has been created, or another class has read a property. */
  boolean isCurrent(Set<String> callers) {
    return singletonCount == factory.getSingletonCount() && callerCount == callers.size();
  }

  KeptValues kept() {
    if (!isEnabled) return KeptValues.UNKNOWN;
    if (inspection == null) {
      roots.addAll(classes.keySet());
      inspection = new Inspection(() -> new KeptValues(this, factory.getBeanClassLoader(), roots));
    }
    return inspection.await();
  }

  /** Is empty until a change has needed {@link #kept}. */
  Optional<Inspection> inspection() {
    return Optional.ofNullable(inspection);
  }

  /** Returns true if startup code reads the property, if later code keeps it, or if the code is unknown, as for a library. */
  boolean mayRead(Class<?> type, String property) {
    if (isIncomplete || !isApplication(type.getName()) || kept().isIncomplete()) return true;
    // A library can call the getters of its own interfaces and superclasses.
    return typesOf(type).filter(one -> !isInspected(one.getName())).flatMap(one -> Stream.of(one.getMethods()))
        .anyMatch(one -> one.getParameterCount() == 0 && getter("", one.getName()).equals(member("", property)))
        || membersOf(type, property).anyMatch(member -> members.contains(member) || kept().origins().contains(new Origin(Kind.MEMBER, member))
            || (collections.containsValue(member) && (copies(member) || aliasesOf(member).anyMatch(field -> copies(field.split("#")[0])))));
  }

  /** Returns the getter and the fields that hold the property. A setter may assign fields of other names, such as a compiled pattern. */
  Stream<String> membersOf(Class<?> type, String property) {
    Set<String> fields = new HashSet<>();
    namesOf(type).filter(classes::containsKey).forEach(owner -> classes.get(owner).methods().forEach((signature, body) -> {
      String method = signature.substring(0, signature.indexOf('('));
      if (BeanUpdate.uniform(method).equals("set" + property)) fields.addAll(body.assigned);
      else if (getter("", method).equals(member("", property)) && body.calls.isEmpty() && body.members.size() == 1)
        body.members.forEach(read -> fields.add(read.substring(read.indexOf('#') + 1)));
    }));
    fields.add(property);
    return namesOf(type).flatMap(owner -> fields.stream().map(field -> member(owner, field))).flatMap(one -> Stream.concat(Stream.of(one), aliasesOf(one)));
  }

  private Stream<String> aliasesOf(String member) {
    return kept().aliases.getOrDefault(member, Set.of()).stream();
  }

  /** Returns whether a library receives the whole object, or code reads the fixed collection, during startup, or later for a result that is kept. */
  boolean copies(String name) {
    return kept().origins().contains(new Origin(Kind.COPY, name))
        || visited.stream().anyMatch(call -> kept().copiesOf(call.owner(), call.signature()).contains(name));
  }

  /** Returns whether startup code assigns a field of this type, or later code keeps such an object. */
  boolean stores(Class<?> type) {
    return storedTypes.contains(Type.getDescriptor(type))
        || kept().origins().contains(new Origin(Kind.REFERENCE, Type.getInternalName(type)));
  }

  /** Returns the static fields that the constructors and accessors of a bound class, or of its nested properties, may change. */
  List<Field> staticsOf(Class<?> type) {
    Deque<Call> queue = new ArrayDeque<>();
    Set<String> bound = new HashSet<>();
    addAccessors(type, bound, queue);
    Set<Call> seen = new HashSet<>();
    Set<Field> fields = new HashSet<>();
    for (long last = steps + STEPS_MAX; !queue.isEmpty() && ++steps <= last; ) {
      Call call = queue.pop();
      if (!seen.add(call) || !(bound.contains(call.owner()) || isApplication(call.owner()))) continue;
      ClassFile file = classes.computeIfAbsent(call.owner(), this::parse);
      Body body = file.methods().get(call.signature());
      queue.addAll(body == null ? List.of(new Call(file.parent(), call.signature())) : body.calls);
      if (body != null) queue.addAll(body.logged);
      if (body != null) body.statics.forEach(used -> addField(used, fields));
    }
    return List.copyOf(fields);
  }

  private void addAccessors(Class<?> type, Set<String> bound, Deque<Call> queue) {
    if (type == null || type.getClassLoader() == null || type.isHidden() || Proxy.isProxyClass(type)) return;
    if (!bound.add(Type.getInternalName(type))) return;
    String owner = Type.getInternalName(type);
    for (String signature : classes.computeIfAbsent(owner, this::parse).methods().keySet())
      if (signature.matches("(<init>|set|get|is).*")) queue.add(new Call(owner, signature));
    addAccessors(type.getSuperclass(), bound, queue);
    for (Field field : type.getDeclaredFields())
      Stream.concat(Stream.of(field.getType()), Stream.of(ResolvableType.forField(field).resolveGenerics(Object.class)))
          .filter(nested -> isApplication(nested.getName())).forEach(nested -> addAccessors(nested, bound, queue));
  }

  private void addField(Call used, Set<Field> fields) {
    if (!isApplication(used.owner()) && !classes.containsKey(used.owner())) return;
    try {
      Field field = ReflectionUtils.findField(Class.forName(used.owner().replace('/', '.'), true, factory.getBeanClassLoader()), used.signature());
      if (field != null && field.trySetAccessible()) fields.add(field);
    } catch (ClassNotFoundException | LinkageError unusable) {
      // A binding cannot change a class that does not load.
    }
  }

  boolean isSingleton(String type) {
    return singletons.contains(type);
  }

  Set<String> implementationsOf(String type) {
    return implementations.getOrDefault(type, Set.of());
  }

  static Stream<String> namesOf(Class<?> type) {
    return typesOf(type).map(Type::getInternalName);
  }

  private static Stream<Class<?>> typesOf(Class<?> type) {
    return Stream.concat(Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass),
        ClassUtils.getAllInterfacesForClassAsSet(type).stream());
  }

  List<TypedRead> typedReads() {
    return typedReads;
  }

  boolean isApplication(String type) {
    return own.isScanned(type);
  }

  boolean isInspected(String type) {
    return own.includes(type);
  }

  private void addEntryPoints(String bean, Deque<Call> queue) {
    if (!(factory.getMergedBeanDefinition(bean) instanceof RootBeanDefinition definition)) return;
    Method factoryMethod = definition.getResolvedFactoryMethod();
    if (factoryMethod != null) queue.add(callOf(factoryMethod));
    Object singleton = factory.getSingleton(bean);
    Class<?> type = singleton == null ? factory.getType(bean, false) : AopProxyUtils.ultimateTargetClass(singleton);
    if (type == null || type.isInterface()) return;
    type = ClassUtils.getUserClass(type);
    for (; type != null && isInspected(type.getName()); type = type.getSuperclass()) {
      if (type.isHidden() || Proxy.isProxyClass(type)) continue;
      String owner = Type.getInternalName(type);
      singletons.add(owner);
      Stream.concat(Stream.ofNullable(type.getSuperclass()), ClassUtils.getAllInterfacesForClassAsSet(type).stream())
          .forEach(parent -> implementations.computeIfAbsent(Type.getInternalName(parent), absent -> new HashSet<>()).add(owner));
      if (steps > STEPS_MAX) continue;
      classes.computeIfAbsent(owner, this::parse).methods().forEach((signature, body) -> {
        boolean isInit = signature.startsWith(definition.getInitMethodName() + "(");
        if (isInit || body.isAnnotated || STARTUP_SIGNATURE.matcher(signature).matches()) queue.add(new Call(owner, signature));
      });
      for (Class<?> callback : ClassUtils.getAllInterfacesForClassAsSet(type))
        if (isStartupCallback(callback.getName()))
          for (Method method : callback.getMethods()) queue.add(new Call(owner, callOf(method).signature()));
    }
  }

  /** Spring calls such interfaces once, for example WebMvcConfigurer. */
  private static boolean isStartupCallback(String type) {
    return type.matches("org.springframework.*(Configurer|Customizer|Lifecycle|Runner|Aware|FactoryBean|Initializ\\w+)");
  }

  private static Call callOf(Method method) {
    return new Call(Type.getInternalName(method.getDeclaringClass()), method.getName() + Type.getMethodDescriptor(method));
  }

  static String getter(String owner, String method) {
    return member(owner, GETTER.matcher(method).replaceFirst(""));
  }

  static String member(String owner, String property) {
    return owner + "#" + BeanUpdate.uniform(property);
  }

  private ClassFile parse(String owner) {
    Map<String, Body> methods = new HashMap<>();
    try (InputStream bytes = factory.getBeanClassLoader().getResourceAsStream(owner + ".class")) {
      ClassReader reader = new ClassReader(bytes);
      steps += reader.getItemCount();
      reader.accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
        @Override
        public MethodVisitor visitMethod(int access, String name, String descriptor, String generics, String[] exceptions) {
          return methods.computeIfAbsent(name + descriptor, signature -> new Body());
        }
      }, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
      return new ClassFile(reader.getSuperName(), methods);
    } catch (IOException | RuntimeException unreadable) {
      isIncomplete = true;
      return new ClassFile("java/lang/Object", methods);
    }
  }

  /** Collects the reads and calls of one method. */
  private static final class Body extends MethodVisitor {
    final Set<String> members = new HashSet<>();
    final List<Call> calls = new ArrayList<>();
    final Set<String> storedTypes = new HashSet<>();
    final Set<String> assigned = new HashSet<>();
    /** The getters whose results only a logger receives. They are not among the calls. */
    final List<Call> logged = new ArrayList<>();
    /** The number of calls before the arguments of a log message, or -1 outside of such arguments. */
    private int messageStart = -1;
    /** The static fields that the method writes, and the collections that it may fill. Each signature is a field's name. */
    final List<Call> statics = new ArrayList<>();
    final List<TypedRead> typedReads = new ArrayList<>();
    /** The string constant on top of the stack, or null. */
    private String text;
    /** The last string constant and class constant that were loaded as a pair, or null. */
    private TypedRead operands;
    boolean catches;
    boolean isAnnotated;

    Body() {
      super(SpringAsmInfo.ASM_VERSION);
    }

    @Override
    public AnnotationVisitor visitAnnotation(String descriptor, boolean isVisible) {
      isAnnotated |= STARTUP_ANNOTATION.matcher(descriptor).matches();
      // Finds the event in @EventListener(ApplicationReadyEvent.class).
      return new AnnotationVisitor(api) {
        @Override
        public AnnotationVisitor visitArray(String name) {
          return this;
        }

        @Override
        public void visit(String name, Object value) {
          isAnnotated |= value instanceof Type event && STARTUP_SIGNATURE.matcher(event.getDescriptor()).matches();
        }
      };
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
      catches |= type != null && type.matches(".*/(Runtime|Conversion\\w*)?Exception");
    }

    @Override
    public void visitLdcInsn(Object value) {
      if (text != null && value instanceof Type type) operands = new TypedRead(text, type.getClassName());
      text = value instanceof String constant ? constant : null;
    }

    @Override
    public void visitVarInsn(int opcode, int index) {
      text = null;
      if (opcode > Opcodes.ALOAD) messageStart = -1;
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      // int.class compiles to Integer.TYPE.
      if (name.equals("TYPE") && owner.startsWith("java/lang/")) visitLdcInsn(Type.getObjectType(owner));
      text = null;
      if (opcode == Opcodes.PUTSTATIC || (opcode == Opcodes.GETSTATIC && descriptor.startsWith("Ljava/util/"))) statics.add(new Call(owner, name));
      // A constant may have the name of a property, so a static field gets a name of its own.
      if (opcode == Opcodes.GETFIELD || opcode == Opcodes.GETSTATIC) members.add(member(owner, opcode == Opcodes.GETFIELD ? name : "static" + name));
      if (LOGGERS.contains(descriptor)) messageStart = calls.size();
      if (opcode != Opcodes.PUTFIELD && opcode != Opcodes.PUTSTATIC) return;
      messageStart = -1;
      assigned.addAll(List.of(name, opcode == Opcodes.PUTFIELD ? name : "static" + name));
      storedTypes.add(descriptor);
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
      if (operands != null && descriptor.startsWith("(Ljava/lang/String;Ljava/lang/Class;")) {
        if (owner.startsWith("org/springframework/core/env/")) typedReads.add(operands);
        operands = null;
      }
      text = null;
      if (messageStart >= 0 && LOGGERS.contains("L" + owner + ";") && descriptor.endsWith(")V")) {
        logged.addAll(calls.subList(messageStart, calls.size()));
        calls.subList(messageStart, calls.size()).clear();
      }
      calls.add(new Call(owner, name + descriptor));
      boolean keepsNothing = descriptor.startsWith("()") ? GETTER.matcher(name).find() : name.equals("valueOf") && owner.startsWith("java/lang/");
      if (!keepsNothing || LOGGERS.contains("L" + owner + ";")) messageStart = -1;
      if (LOGGERS.contains(descriptor.substring(descriptor.indexOf(')') + 1))) messageStart = calls.size();
    }

    /** Any lambda may run at once. Only a change listener and a trigger are known to run again. */
    @Override
    public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
      String type = Type.getReturnType(descriptor).getClassName();
      if (type.equals("io.konorkestra.Listener") || type.equals("org.springframework.scheduling.Trigger")) return;
      for (Object argument : arguments)
        if (argument instanceof Handle target) calls.add(new Call(target.getOwner(), target.getName() + target.getDesc()));
    }
  }
}
