package harness

// Most libraries serialize their own messages. These functions have the same results for a []byte as
// encoding/json, and are several times as fast.

import "encoding/base64"

func encodeBinary(data []byte) []byte {
	text := make([]byte, base64.StdEncoding.EncodedLen(len(data))+2)
	text[0] = '"'
	base64.StdEncoding.Encode(text[1:], data)
	text[len(text)-1] = '"'
	return text
}

// decodeBinary returns false for anything but a string of base64 without escapes.
func decodeBinary(text []byte, target *[]byte) bool {
	if len(text) < 2 || text[0] != '"' || text[len(text)-1] != '"' {
		return false
	}
	text = text[1 : len(text)-1]
	data := make([]byte, base64.StdEncoding.DecodedLen(len(text)))
	size, err := base64.StdEncoding.Decode(data, text)
	if err != nil {
		return false
	}
	*target = data[:size]
	return true
}
