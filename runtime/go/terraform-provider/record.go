package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"strconv"

	"github.com/hashicorp/terraform-plugin-go/tftypes"
	"golang.org/x/text/unicode/norm"
)

// numberBits is the precision of numbers in Terraform.
const numberBits = 512

// record has the attributes of a resource as plain values: nil, bool, string, json.Number, []any, map[string]any
// and unknown. Each value has one plain form, whatever its type in Terraform, the order of its keys or the
// spelling of its numbers and accents, so values that mean the same are equal.
type record map[string]any

// unknown stands for a value that only the apply will give.
type unknown struct{}

func (r record) text(name string) string {
	text, _ := r[name].(string)
	return text
}

func (r record) object(name string) map[string]any {
	object, _ := r[name].(map[string]any)
	return object
}

func (r record) list(name string) []any {
	list, _ := r[name].([]any)
	return list
}

// said gives a spec from attributes, by field → attribute. What is null or empty is left out.
func (r record) said(fields map[string]string) map[string]any {
	spec := map[string]any{}
	for field, name := range fields {
		if value := r[name]; value != nil && !same(value, []any{}) && !same(value, map[string]any{}) {
			spec[field] = value
		}
	}
	return spec
}

func same(one, other any) bool { return reflect.DeepEqual(one, other) }

func recordOf(object tftypes.Value) record {
	attributes, _ := plainOf(object).(map[string]any)
	return attributes
}

func plainOf(value tftypes.Value) any {
	var (
		text    string
		flag    bool
		number  big.Float
		items   []tftypes.Value
		members map[string]tftypes.Value
	)
	switch {
	case !value.IsKnown():
		return unknown{}
	case value.IsNull():
		return nil
	case value.As(&text) == nil:
		return text
	case value.As(&flag) == nil:
		return flag
	case value.As(&number) == nil:
		return plainNumber(&number)
	case value.As(&items) == nil:
		list := make([]any, len(items))
		for index, item := range items {
			list[index] = plainOf(item)
		}
		return list
	case value.As(&members) == nil:
		object := map[string]any{}
		for name, member := range members {
			object[name] = plainOf(member)
		}
		return object
	}
	panic(fmt.Sprintf("Terraform has no values of type %s", value.Type()))
}

// plainNumber keeps every digit of an integer, and rounds a fraction to the double that central stores.
func plainNumber(number *big.Float) json.Number {
	if integer, _ := number.Int(nil); number.IsInt() {
		return json.Number(integer.String())
	}
	double, _ := number.Float64()
	return json.Number(strconv.FormatFloat(double, 'f', -1, 64))
}

// plain gives the plain form of anything that central has answered.
func plain(answered any) any {
	text, err := json.Marshal(answered)
	var value any
	if err == nil {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		err = decoder.Decode(&value)
	}
	if err != nil {
		panic(fmt.Sprintf("cannot decode a %T from JSON: %v", answered, err))
	}
	return plainOf(valueOf(value, tftypes.DynamicPseudoType))
}

// valueOf gives a plain value this type; or, where that is dynamic, the type that it has when written in HCL.
// Terraform keeps all text in Unicode's form NFC, so text in another form would never equal its copy in the state.
func valueOf(value any, wanted tftypes.Type) tftypes.Value {
	switch value := value.(type) {
	case unknown:
		return tftypes.NewValue(wanted, tftypes.UnknownValue)
	case string:
		return tftypes.NewValue(tftypes.String, norm.NFC.String(value))
	case bool:
		return tftypes.NewValue(tftypes.Bool, value)
	case json.Number:
		number, _ := new(big.Float).SetPrec(numberBits).SetString(value.String())
		return tftypes.NewValue(tftypes.Number, number)
	case []any:
		return listValue(value, wanted)
	case map[string]any:
		return objectValue(value, wanted)
	}
	return tftypes.NewValue(wanted, nil)
}

func listValue(list []any, wanted tftypes.Type) tftypes.Value {
	items, types := make([]tftypes.Value, len(list)), make([]tftypes.Type, len(list))
	var element tftypes.Type = tftypes.DynamicPseudoType
	typed, isTyped := wanted.(tftypes.List)
	if isTyped {
		element = typed.ElementType
	}
	for index, item := range list {
		items[index] = valueOf(item, element)
		types[index] = items[index].Type()
	}
	if !isTyped {
		wanted = tftypes.Tuple{ElementTypes: types}
	}
	return tftypes.NewValue(wanted, items)
}

func objectValue(object map[string]any, wanted tftypes.Type) tftypes.Value {
	members, types := map[string]tftypes.Value{}, map[string]tftypes.Type{}
	var element tftypes.Type = tftypes.DynamicPseudoType
	typed, isTyped := wanted.(tftypes.Map)
	if isTyped {
		element = typed.ElementType
	}
	for name, member := range object {
		name = norm.NFC.String(name)
		members[name] = valueOf(member, element)
		types[name] = members[name].Type()
	}
	if !isTyped {
		wanted = tftypes.Object{AttributeTypes: types}
	}
	return tftypes.NewValue(wanted, members)
}

// encode gives a record as the object of a resource. An attribute that means the same as in one of the models
// is taken from the first such: to Terraform a list and a tuple of the same items differ.
func (r record) encode(models ...tftypes.Value) tftypes.Value {
	object := models[0].Type().(tftypes.Object)
	members := map[string]tftypes.Value{}
	for _, model := range models {
		var given map[string]tftypes.Value
		if model.As(&given) != nil {
			continue
		}
		for name, value := range given {
			if _, isTaken := members[name]; !isTaken && same(plainOf(value), r[name]) {
				members[name] = value
			}
		}
	}
	for name, wanted := range object.AttributeTypes {
		if _, isTaken := members[name]; !isTaken {
			members[name] = valueOf(r[name], wanted)
		}
	}
	return tftypes.NewValue(object, members)
}
