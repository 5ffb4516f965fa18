"""Compares the evaluation of Ruby and of Terraform's language with `ruby` and `tofu`.

A result must equal the real one or be unknown. Only the written cases have to be known.
"""

import base64
import json
import os
import random
import shutil
import subprocess
from collections import ChainMap

import pytest

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.platforms.expressions import FAILURES, certain
from splitbrain.configuration.platforms.terraform.evaluation import Configuration, Module
from splitbrain.configuration.platforms.vagrant.ruby import Ruby
from splitbrain.configuration.platforms.vagrant.syntax import parse
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace

RUBY = r"""
[7 / 2, -7 / 2, -7 % 3, 1 + 2 * 3 - 4, 010, 0x1f, 1_000]
[1 == true, :a == "a", nil == false, [1, 2] == [1, 2], 1 != 2]
[{a: 1}["a"], {"a" => 1}[:a], {"a": 1}[:a], {a: 1}.key?("a"), {a: 1}.fetch(:b, 2)]
["a,b,,".split(","), " a  b".split(" "), "a b".split]
[[1, [2, 3]].join("-"), [nil, true].join(",")]
["a".inspect, "a".to_json, {"a" => [1, nil]}.to_json, "#{[1, nil, "a", :b]}"]
["a\tb\101\x41\q\s", 'a\nb\\c\'d', %q(a\)b), %Q{a#{1}}, "a" 'b']
$g = 1; @i = 2; "#$g #@i # #{}"
["%02d-%s" % [3, "a"], format("%s %s", nil, true), "%3d" % 4]
[(1..3).map { |i| i * 2 }, (1...3).to_a, 3.times.map { |i| i }, 1.upto(2).map { |i| i }]
r = 3..1; [r.first, r.last, (1...3).last, [1, 2].last]
a = []; 3.downto(1) { |i| a << i }; a
%w[a b].each_with_index.map { |x, i| "#{x}#{i}" }
%w[a b].map.with_index(1) { |x, i| [x, i] }
{"a" => 1, "b" => 2}.select { |k, v| v > 1 }
a = []; {"a" => 1}.each_with_index { |(k, v), i| a << [k, v, i] }; a
[[1, 2].map(&:to_s), Array.new(2) { |i| i }, Array.new(2).fill { |i| i + 1 }, Hash.new]
[[["a", 1]].to_h, {"a" => 1}.to_a, {"a" => 1}.first, [1][5], [1, 2][-1], "abc"[1]]
a, b, c = 1, 2; [a, b, c]
x ||= 1; x += 2; y = nil; y &&= 3; h = {}; h["a"] ||= []; h["a"] << 1; [x, y, h]
def f(a, b = a + 1) [a, b] end; [f(1), f(1, nil)]
def g(a, b = 2) [a, b] end; g([1, 3])
def h(a) return 1, 2 if a; 3 end; [h(true), h(false)]
[1, 5, "ab", nil].map { |x| case x when 1, 2 then "a" when 3..6 then "b" else "d" end }
case 1 when [1, 2] then "a" else "b" end
q = 1; [2].each { |q| q }; for i in 1..3 do end; [q, i]
[1, 2].map { |x| next 5 if x == 1; x }
x = true and false; [x, (not x), !nil, nil || 2, 0 && 1]
unless 1 > 2 then "a" else "b" end
a = {b: 1, c: 2}; [{c: 3, **a}[:c], {**a, c: 3}[:c], {**a}[:b]]
a = [1]; b = a; b << 2; c = a + [3]; [a, c]
ENV["SIZE_OF_X"] = "2"; [ENV["SIZE_OF_X"], ENV["SIZE_OF_Y"], ENV.fetch("SIZE_OF_Y", 3), Integer("4")]
s = ""; for i in 1..3 do s << ",n" << i.to_s end; [s, s[1..-1], s[0...2], s[9..-1], s[10..-1]]
[[1, 2, 3][1..-2], [1, 2, 3][-2..5], [1, 2, 3][2...-2], "%{a}%%-%{b}" % {a: 1, b: "x"}]
n = 0; a = []; while n < 3 do n += 1; next if n == 2; a << n end; until n == 1 do n -= 1 end; [a, n]
x = "1\n  2"; <<~A⏎  a #{x}⏎⏎    b \⏎  c⏎  d\n  e⏎A
[<<A, <<-'B']⏎ a\t#{1}⏎A⏎ b\t#{1}⏎  B
<<~A⏎  a⏎#{1}⏎A
<<~A⏎⇥a⏎⇥⇥b⏎A
<<A⏎A
"""
#: Unknown, or right.
RUBY_EFFECTS = r"""
q = "2"; q.replace("1"); q
q = "2"; q.prepend("1"); q
q = "2"; r = q; q << "1"; r
q = "2"; r = [q]; q << "1"; r
r = q = "2"; q << "1"; r
q = "2"; r = (q << "1"); q << "3"; r
q = "2"; q << 65; q
q = [2]; q.fill(1); q
q = [1, 2]; q.keep_if { |x| x > 1 }; q
q = [1]; q.send(:push, 2); q
q = {}; q.default = 1; q["a"]
q = [1]; q.tap { |x| x << 2 }; q
q = 1; f = lambda { q = 2 }; f.call; q
"#{1..3}"
"ab".sub("a", "\\0\\0")
"\u0041"
"""
TERRAFORM = r"""
[1 + 2 * 3 - 4, -7 % 3, 7 % -3, 8 / 2, "1" + 2, 10 - 2 - 3, -local.o.n + 1]
[true ? 1 : false ? 2 : 3, false ? 1 : true ? 2 : 3, true ? false ? 1 : 2 : 3]
[!"false", !true || true, 1 < 2 == true, 1 + local.o.n == local.o.l[1] && true]
[" a\n\"b\" \\ \u0041 $${x} %%{y} $ % # c", "", " ", "${1}", "${1} ", " ${1}${2}"]
["a ${~ 1 ~} b", "%{ if true } a %{ else } b %{ endif }"]
"%{ for k, v in local.o.l }${k}=${v} %{ endfor }"
<<-E⏎    a ${local.lines}⏎⏎      # b ${1} \n // c⏎    /* ${2} */ $HOME $(x) 100%⏎    E
<<-E⏎  %{ for x in [1, 2] ~}⏎  a ${x}⏎  %{ endfor ~}⏎  b⏎  E
<<E⏎a⏎  %{~ if true }⏎ b⏎%{~ endif }⏎E
<<-E⏎  a⏎${1}⏎E
templatefile("t.tpl", { n = 2, l = ["a", "b"] })
[local.os[*].n, local.os.*.n, local.os[*].l[0], local.os.*.l[0], local.os.0.n]
{ for k, v in { b = 1, a = 2 } : v => k if v > 0 }
[[for x in toset(["b", "a", "b"]) : x], tolist(toset(["b", "a"]))[0], length(toset([1, 1]))]
[jsonencode({ b = 1, a = "<&>" }), jsonencode(toset(["b", "a"]))]
[format("%02d %s %q %v%%", 3, "a", "b", true), formatlist("%s:%d", ["a", "b"], 1)]
[max([1, 3]...), min(2, 1), range(1, 7, 2), range(3, 0), element(["a", "b"], 3)]
[merge({ a = 1 }, null, { a = 2 }), lookup({ a = 1 }, "b", 2), lookup({ 1 = "a" }, 1, "b")]
[split(",", "a,,b"), join("-", [1, true]), replace("aba", "a", "c"), chomp("a\r\n"), indent(2, "a\nb")]
[flatten([[1], [[2]], toset([3])]), concat([1], [2]), slice([1, 2, 3], 1, 2), keys({ b = 1, a = 2 })]
[coalesce("", "a"), contains([1], 1), contains([1], true), cidrhost("10.0.0.0/24", 5), tostring(null)]
[var.set, var.object, var.text, var.number, var.strict]
{ a = 1, (local.lines) = 2, "b-${1}" = 3, c-d = 4 }
"""
TERRAFORM_UNKNOWN = """
[max(1.5, 1)]
[tonumber("1.5"), 7 / 2]
[1 == true]
[format("%3s", "1"), format("%d", 2)]
[try(lookup({}, "a"), 1)]
"""
MODULE = """
locals {
  o     = { n = 1, l = [1, 2] }
  os    = [local.o, { n = 2, l = [3] }]
  lines = "1\\n    2"
}
"""
VARIABLES = {
    "set": ("set(string)", '["b", "a", "b"]'),
    "object": ("object({ a = optional(number, 3), b = string })", "{ b = 1, c = 2 }"),
    "text": ("string", "true"),
    "number": ("number", '"2"'),
    "strict": ("number\nnullable = false", "2"),
}
TEMPLATE = (
    '#!/bin/sh\n# ${n}\necho "$${A} $B $$ \\n" 5% \\\n%{ for x in l ~}\n  ${x}\n%{ endfor ~}\nend $'
)


def cases(text):
    return [line.replace("⏎", "\n").replace("⇥", "\t") for line in text.strip().splitlines()]


def generated(count=150):
    """Return expressions that are valid in both languages, with few parentheses."""
    choose = random.Random(28).choice

    def number(depth):
        if not depth:
            return choose(["1", "2", "3", "7", "-4", "[5, 6][1]"])
        a, b = number(depth - 1), number(depth - 1)
        forms = (f"{a} {choose('+-*')} {b}", f"({a}) % 3", f"{a} * 2 / 2", f"-({a})")
        return choose([*forms, f"({truth(depth - 1)} ? {a} : {truth(0)} ? {b} : 0)"])

    def truth(depth):
        if not depth:
            return choose(["true", "false", "!true", "1 < 2"])
        comparison = f"{number(depth - 1)} {choose(['<', '>=', '==', '!='])} {number(depth - 1)}"
        return f"{comparison} {choose(['&&', '||'])} {truth(depth - 1)}"

    return [f'[{number(3)}, {truth(2)}, "a ${{{number(1)}}}"]' for _ in range(count)]


def differences(texts, required, ours, real):
    found = []
    for text, expected in zip(texts, real, strict=True):
        try:
            value = json.dumps(certain(ours(text)), sort_keys=True)
        except (InputError, *FAILURES):
            value = None
        if value != json.dumps(expected, sort_keys=True) and (value or text in required):
            found.append((text, value, expected))
    return found


def run(folder, *command, text=""):
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "CHECKPOINT_DISABLE": "1"}
    done = subprocess.run(
        command,
        cwd=folder,
        env=environment,
        input=text,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.ci
@pytest.mark.skipif(not shutil.which("ruby"), reason="ruby is not installed")
def test_ruby_agrees(tmp_path):
    required = [*cases(RUBY), *(text.replace("${", "#{") for text in generated())]
    texts = [*required, *cases(RUBY_EFFECTS)]
    script = "def fresh = binding\nputs JSON.parse($stdin.read).map { |x| fresh.eval(x) }.to_json"
    real = json.loads(run(tmp_path, "ruby", "-rjson", "-e", script, text=json.dumps(texts)))

    def ours(text):
        source = Source("Vagrantfile", text + "\n")
        return Ruby(source, Workspace(tmp_path)).value(parse(source), ChainMap())

    assert differences(texts, required, ours, real) == []


@pytest.mark.ci
@pytest.mark.skipif(not shutil.which("tofu"), reason="tofu is not installed")
def test_tofu_agrees(tmp_path):
    required = [*cases(TERRAFORM), *generated()]
    texts = [*required, *cases(TERRAFORM_UNKNOWN)]
    module = MODULE + "".join(
        f'variable "{name}" {{\ntype = {kind}\ndefault = {value}\n}}\n'
        for name, (kind, value) in VARIABLES.items()
    )
    (tmp_path / "t.tpl").write_text(TEMPLATE)
    values = "".join(f"locals {{\nx{n} = {text}\n}}\n" for n, text in enumerate(texts))
    (tmp_path / "main.tf").write_text(module + values)
    names = ", ".join(f"local.x{n}" for n in range(len(texts)))
    printed = run(tmp_path, "tofu", "console", text=f"base64encode(jsonencode([{names}]))\n")
    real = json.loads(base64.b64decode(printed.split('"')[-2]))

    def ours(text):
        (tmp_path / "main.tf").write_text(f'{module}output "x" {{\nvalue = {text}\n}}\n')
        configuration = Configuration(Workspace(tmp_path), tmp_path)
        body = configuration.body(tmp_path, Place("main.tf", 1))
        return Module(configuration, tmp_path, body, {}).output("x")

    assert differences(texts, required, ours, real) == []
