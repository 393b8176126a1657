package record

import (
	"reflect"
	"slices"
)

// quotingFields are the names of the fields, at any depth of a Change, that can quote what a program
// has printed. Other fields have names and keywords, on which the readers of a record rely.
var quotingFields = []string{
	"Basis", "Blocked", "Causes", "Details", "Difference", "Disk", "Err", "Error", "Fields", "Full", "Hint", "Lack",
	"Line", "Lines", "Logged", "Message", "Messages", "Note", "Result", "Say", "Signals", "States", "Subject", "Text",
	"Timeline", "Value", "Why",
}

// mask applies b.Mask in place to a part of the record.
func (b *Book) mask(part any) {
	if b.Mask != nil {
		maskTexts(reflect.ValueOf(part), false, b.Mask)
	}
}

// maskTexts applies mask in place to all quoting fields below v. quotes says whether v is one.
func maskTexts(v reflect.Value, quotes bool, mask func(string) string) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		maskTexts(v.Elem(), quotes, mask)
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() {
				maskTexts(v.Field(i), slices.Contains(quotingFields, field.Name), mask)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			maskTexts(v.Index(i), quotes, mask)
		}
	case reflect.Map:
		if fields, ok := v.Interface().(map[string]string); ok && quotes {
			for name, value := range fields {
				fields[name] = mask(value)
			}
		}
	default:
		if quotes && v.CanSet() && v.Type() == reflect.TypeFor[string]() {
			v.SetString(mask(v.String()))
		}
	}
}
