package konorkestra

import (
	"cmp"
	"encoding"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
)

// wordBoundary matches inside RateLimit and inside APIVersion.
var wordBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z]{2})`)

// Decode stores the values in the struct that target points to.
//
// The field RateLimit reads the key rate-limit. The tag `konor:"db.host"` chooses another key, and
// `konor:"-"` skips the field. A missing key leaves its field unchanged. Fields can be booleans, numbers,
// strings, durations, slices, maps with string keys, structs, pointers, any, [*Map] and types that implement
// [encoding.TextUnmarshaler]. Decode then calls the method Validate() error of each decoded struct that has it.
//
// A value that does not fit gives [ErrInvalidValue], with its path and without its content.
func (s *Snapshot) Decode(target any) error {
	pointer := reflect.ValueOf(target)
	if pointer.Kind() != reflect.Pointer || pointer.Elem().Kind() != reflect.Struct {
		return fmt.Errorf("cannot decode into %T: the target must be a pointer to a struct", target)
	}
	return decodeStruct(s.values, pointer.Elem(), "")
}

func decodeStruct(values map[string]any, target reflect.Value, prefix string) error {
	if err := decodeFields(values, target, prefix); err != nil {
		return err
	}
	if validator, ok := target.Addr().Interface().(interface{ Validate() error }); ok {
		if err := validator.Validate(); err != nil {
			return fmt.Errorf("%w: %w", ErrInvalidValue, err)
		}
	}
	return nil
}

func decodeFields(values map[string]any, target reflect.Value, prefix string) (err error) {
	for field, member := range target.Fields() {
		tag := field.Tag.Get("konor")
		key := cmp.Or(tag, strings.ToLower(wordBoundary.ReplaceAllString(field.Name, "$1$3-$2$4")))
		if field.Anonymous && tag == "" && member.Kind() == reflect.Struct {
			err = decodeFields(values, member, prefix)
		} else if value, found := values[key]; found && field.IsExported() && tag != "-" {
			err = decodeInto(value, member, prefix+key)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// decodeInto replaces slices, maps and pointers instead of writing through them, because the defaults and
// earlier revisions share them.
func decodeInto(value any, target reflect.Value, path string) error {
	mismatch := fmt.Errorf("%w: %s does not fit the type %v", ErrInvalidValue, path, target.Type())
	fits := false
	switch pointer := target.Addr().Interface().(type) {
	case *time.Duration:
		if *pointer, fits = asDuration(value); !fits {
			return fmt.Errorf("%w: %s is not a duration such as 250ms, 10s, 1h30m or 2d", ErrInvalidValue, path)
		}
	case **Map:
		*pointer, fits = value.(*Map)
	case *any:
		*pointer, fits = Plain(value), true
	case encoding.TextUnmarshaler:
		target.SetZero()
		text, isText := value.(string)
		// The type's own error is dropped, because it usually quotes the value.
		fits = isText && pointer.UnmarshalText([]byte(text)) == nil
	default:
		switch target.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Struct:
			return decodeComposite(value, target, path, mismatch)
		}
		fits = decodeScalar(value, target)
	}
	if !fits {
		return mismatch
	}
	return nil
}

func decodeScalar(value any, target reflect.Value) bool {
	integer, isInteger := value.(int64)
	number, isNumber := asFloat(value)
	switch kind := target.Kind(); {
	case isInteger && target.CanInt() && !target.OverflowInt(integer):
		target.SetInt(integer)
	case isInteger && target.CanUint() && integer >= 0 && !target.OverflowUint(uint64(integer)):
		target.SetUint(uint64(integer))
	case isNumber && target.CanFloat() && !target.OverflowFloat(number):
		target.SetFloat(number)
	case (kind == reflect.Bool || kind == reflect.String) && reflect.ValueOf(value).Kind() == kind:
		target.Set(reflect.ValueOf(value).Convert(target.Type()))
	default:
		return false
	}
	return true
}

func decodeComposite(value any, target reflect.Value, path string, mismatch error) error {
	items, isList := value.([]any)
	entries, isMap := value.(*Map)
	bytes, isBytes := value.([]byte)
	switch kind, typ := target.Kind(), target.Type(); {
	case value == nil && kind != reflect.Struct:
		target.SetZero()
	case kind == reflect.Pointer:
		fresh := reflect.New(typ.Elem())
		if !target.IsNil() {
			fresh.Elem().Set(target.Elem())
		}
		target.Set(fresh)
		return decodeInto(value, fresh.Elem(), path)
	case kind == reflect.Struct && isMap:
		return decodeStruct(entries.values, target, path+".")
	case kind == reflect.Slice && isBytes && typ.Elem().Kind() == reflect.Uint8:
		target.SetBytes(slices.Clone(bytes))
	case kind == reflect.Slice && isList:
		target.Set(reflect.MakeSlice(typ, len(items), len(items)))
		for at, item := range items {
			if err := decodeInto(item, target.Index(at), fmt.Sprintf("%s[%d]", path, at)); err != nil {
				return err
			}
		}
	case kind == reflect.Map && isMap && typ.Key().Kind() == reflect.String:
		target.Set(reflect.MakeMap(typ))
		for key, item := range entries.All() {
			member := reflect.New(typ.Elem()).Elem()
			if err := decodeInto(item, member, path+"."+key); err != nil {
				return err
			}
			target.SetMapIndex(reflect.ValueOf(key).Convert(typ.Key()), member)
		}
	default:
		return mismatch
	}
	return nil
}
