"""Clusters on the machines of Vagrant and Terraform, and definitions that must give no verdict."""

import pytest

from tests.support.systems import audited, inventory, write

AGENT = "consul agent -server -data-dir /d -retry-join 10.0.0.1"
FOLDER = "-config-dir /etc/consul.d"
START = {"start.sh": f"{AGENT} -bootstrap-expect $1\n"}
SHELL = 'node.vm.provision "shell", path: "start.sh", args: '


def vagrant(body, before="", loop="(1..3).each do |i|"):
    text = f"""{before}
Vagrant.configure("2") do |config|
  config.vm.provider("virtualbox") {{ |v| v.memory = 512 }}
  {loop}
    config.vm.define "n#{{i}}" do |node|
      node.vm.network :private_network, :ip => "10.0.0.#{{i}}"
      {body}
    end
  end
end
"""
    return {"Vagrantfile": text, **START}


def terraform(body, rest="", count="3", kind="aws_instance"):
    template = f"#!/bin/sh\n{AGENT} -bootstrap-expect ${{size}} -node $${{HOSTNAME}}\n"
    text = f'resource "{kind}" "a" {{\n  count = {count}\n  {body}\n}}\n{rest}\n'
    return {"main.tf": text, "boot.tpl": template}


def user_data(size):
    return f'user_data = templatefile("${{path.module}}/boot.tpl", {{ size = {size} }})'


SIZE = 'variable "n" {\n  default = 2\n}'
UNIT = "[Service]\nExecStart=/bin/consul agent -config-dir /etc/consul.d\n"
CONFIGURE = """node.vm.provision :shell, inline: 'echo "server = true
bootstrap_expect = 2" > /etc/consul.d/consul.hcl'"""
FLAGGED = f"cat > /etc/systemd/system/consul.service <<E\n[Service]\nExecStart=/bin/{AGENT}"
FLAGGED += " -bootstrap-expect 2 $FLAGS\nE\n"
READ = {
    "arguments": (vagrant(SHELL + "[i == 2 ? 1 : 0]"), 3, "0,1,0"),
    "environment default": (
        vagrant(SHELL + "N", 'N = (ENV["N"] || 5).to_i', "1.upto(N) do |i|"),
        5,
        "5",
    ),
    "yaml": (
        vagrant(SHELL + "all.size", "all = YAML.load_file('n.yml')", "all.each_key do |i|")
        | {"n.yml": "1: a\n2: b\n"},
        2,
        "2",
    ),
    "case": (vagrant(f'case "n#{{i}}"\nwhen /3$/ then {SHELL}1\nelse\n{SHELL}0\nend'), 3, "0,0,1"),
    "patterns": (
        vagrant(SHELL + '("N#{i}x" =~ %r{^n[12].*}i && "n#{i}".match?(/\\d+$/) ? 0 : 1)'),
        3,
        "0,0,1",
    ),
    "quoted separators": (
        terraform(
            user_data(2) + '\nprovisioner "local-exec" {\ncommand = "echo \'a;\\nb\' > ips"\n}'
        ),
        3,
        "2",
    ),
    "custom data of a profile": (
        terraform(f"os_profile {{\n{user_data(2).replace('user_', 'custom_')}\n}}"),
        3,
        "2",
    ),
    "Terraform 0.11": (terraform(user_data(2) + '\ntags {\n"a/${b}" = "c",\n}'), 3, "2"),
    "state of a group's instance": (
        terraform(
            'preserved_state {\nmetadata = { startup-script = "' + AGENT + ' -bootstrap" }\n}'
        )
        | {"boot.tpl": ""},
        3,
        "1",
    ),
    "prepared image": (
        vagrant(SHELL + "2")
        | {"start.sh": "if [ ! -d /etc/consul.d ]; then exit 1; fi\n" + START["start.sh"]},
        3,
        "2",
    ),
    "keyword parameters": (
        vagrant(SHELL + "n(1, b: 2)", "def n(a, b:, c: 1)\n a * b * c\nend"),
        3,
        "2",
    ),
    "flags that nothing sets": (
        vagrant(SHELL + "2") | {"start.sh": "cloud-init status\n" + FLAGGED},
        3,
        "2",
    ),
    "template by file name": (
        terraform(
            'user_data = "${template_file.t.rendered}"',
            'resource "template_file" "t" {\nfilename = "boot.tpl"\nvars {\nsize = 2\n}\n}',
        ),
        3,
        "2",
    ),
    "growing list": (vagrant(SHELL + "a[i]", "a = []\na[1] = 1\na.concat([0, 0])"), 3, "1,0,0"),
    "MIME archive": (
        terraform(user_data(2))
        | {
            "boot.tpl": 'Content-Type: multipart/mixed; boundary="//"\n\n--//\n'
            "Content-Type: text/cloud-config\n\n#cloud-config\n"
            "cloud_final_modules: [scripts-user]\n--//\n"
            f"Content-Type: text/x-shellscript\n\n#!/bin/sh\n{AGENT} -bootstrap-expect 2\n--//--\n"
        },
        3,
        "2",
    ),
    "too few machines": (vagrant(SHELL + "3", loop="[5].each do |i|"), 1, "3"),
    "loaded function": (
        vagrant(SHELL + "size", 'require_relative "lib"') | {"lib.rb": "def size(n = 2)\n n\nend"},
        3,
        "2",
    ),
    "only by name": (vagrant(SHELL + '2, run: "never"'), 3, "2"),
    "installer": (
        vagrant(SHELL + "2")
        | {"start.sh": "curl https://get.docker.com | sh\n" + START["start.sh"]},
        3,
        "2",
    ),
    "text in a variable": (
        vagrant(SHELL + "2")
        | {
            "start.sh": "read -d '' A <<E\nbootstrap_expect = 2\nnode_name = \"$X\"\nE\n"
            f'echo "$A" >/c.hcl\n{AGENT} -config-file /c.hcl'
        },
        3,
        "2",
    ),
    "package unless installed": (
        vagrant(f"node.vm.provision :shell, inline: 'which consul || apt install consul'\n{SHELL}2")
        | {"start.sh": f"{AGENT} -bootstrap-expect 2 {FOLDER}"},
        3,
        "2",
    ),
    "plug-in check": (
        vagrant(SHELL + "2", "[1].each do |p|\nnext if Vagrant.x?(p)\na = 1\nend"),
        3,
        "2",
    ),
    "late binding": (vagrant(SHELL + "i", loop="for i in 1..3"), 3, "3"),
    "here-document": (
        vagrant(
            f"node.vm.provision :shell, inline: <<~S, env: {{E: 2}}\n  {AGENT} \\\n"
            "  -bootstrap-expect $E\nS"
        )
        | {"start.sh": ""},
        3,
        "2",
    ),
    "shared folder": (
        vagrant(
            'node.vm.provision :shell, inline: "cp /vagrant/#{i / 3}/* /etc/consul.d/"\n'
            'node.vm.provision :file, source: "unit", destination: "/etc/systemd/system/c.service"'
        )
        | {"unit": UNIT, "start.sh": "", "1/a.hcl": "server = false"}
        | {"0/a.hcl": 'server = true\nbootstrap_expect = 2\nretry_join = ["n1"]'},
        2,
        "2",
    ),
    "upstart": (
        vagrant('node.vm.provision :shell, inline: "cp /vagrant/job /etc/init/consul.conf"')
        | {"job": f"env N=2\nrespawn\nexec {AGENT} \\\n -bootstrap-expect $N\n", "start.sh": ""},
        3,
        "2",
    ),
    "ansible": (
        vagrant(
            'node.vm.provision :ansible do |a|\na.playbook = "p.yml"\n'
            'a.groups = {"g" => ["n[1:2]"]}\nend'
        )
        | {
            "p.yml": "- hosts: g\n  tasks:\n"
            f"  - shell: {AGENT} -bootstrap-expect {{{{ groups.g | length }}}}"
        }
        | {"start.sh": ""},
        2,
        "2",
    ),
    "count": (terraform(user_data("count.index > 0 ? 0 : 1")), 3, "1,0,0"),
    "tfvars": (
        terraform(user_data("var.n"), SIZE, "var.n") | {"terraform.tfvars": "n = 5"},
        5,
        "5",
    ),
    "module": (
        {f"m/{name}": text for name, text in terraform(user_data(3), SIZE, "var.n").items()}
        | {
            "main.tf": 'module "m" {\n  source = "./m"\n'
            "  n = length([for x in range(9) : x if x < 4])\n}"
        },
        4,
        "3",
    ),
    "group": (
        terraform(
            user_data(3),
            'resource "aws_autoscaling_group" "g" {\n  min_size = 5\n'
            "  t = aws_launch_template.a[0].id\n}",
            "1",
            "aws_launch_template",
        ),
        5,
        "3",
    ),
    "provisioner": (
        terraform(
            'provisioner "file" {\n content = "bootstrap_expect = 2"\n destination = "/c/a.hcl"\n}',
            'resource "null_resource" "r" {\n count = 3\n'
            " connection {\n host = element(aws_instance.a.*.ip, count.index)\n}\n"
            f' provisioner "remote-exec" {{\n inline = ["{AGENT} -config-dir /c"]\n}}\n}}',
        )
        | {"boot.tpl": ""},
        3,
        "2",
    ),
    "cloud-config": (
        terraform(user_data(2))
        | {
            "boot.tpl": "#cloud-config\nwrite_files:\n- path: /c/a.hcl\n  content: |\n"
            f"    bootstrap_expect = ${{size}}\nruncmd:\n- {AGENT} -config-dir /c\n"
        },
        3,
        "2",
    ),
}
EDIT = "echo bootstrap_expect = 3 > /etc/consul.d/consul.hcl"
FILE = "write_files:\n- {path: /c/a.hcl, content: bootstrap_expect = 1}\n"
RUN = f"runcmd:\n- {AGENT} -config-dir /c\n"
SHARE = 'node.vm.synced_folder "conf", "/etc/consul.d"'
TWO = terraform(user_data(2))


def configured(more, before="", **files):
    """Machines whose settings file is written before `more`."""
    return vagrant(f"{CONFIGURE}\n{more}", before) | {"start.sh": "", **files}


def later(script):
    return configured(
        'node.vm.provision :shell, path: "x.sh"', **{"x.sh": f"set -e\n:\n:\n{script}\n"}
    )


def cloud(text):
    return TWO | {"boot.tpl": f"#cloud-config\n{text}"}


def archive(*parts, more=""):
    blocks = "".join(f"part {{\ncontent = <<E\n{part}\nE\n}}\n" for part in parts)
    data = f'data "cloudinit_config" "c" {{\n{blocks}{more}\n}}'
    return terraform("user_data = data.cloudinit_config.c.rendered", data) | {"boot.tpl": ""}


def step(name, host, command, more=""):
    return (
        f'resource "null_resource" "{name}" {{\ncount = 3\n{more}\nconnection {{\nhost = {host}\n}}\n'
        f'provisioner "remote-exec" {{\nwhen = create\ninline = ["{command}"]\n}}\n}}\n'
    )


HOST = "aws_instance.a[count.index].public_ip"
WRITE = "cd /etc/consul.d; echo server = true > s.hcl; echo bootstrap_expect = {} > consul.hcl"
READ |= {
    "harmless settings": (
        configured(
            'node.ssh.insert_key = false\nnode.trigger.after :up, info: "done"\n'
            'node.trigger.before :destroy, run: {inline: "./clean"}',
            'system("vagrant plugin install x") unless Vagrant.has_plugin?("x")\nn = `nproc`.to_i',
        ),
        3,
        "2",
    ),
    "trigger": (
        configured(
            "node.trigger.after :up do |t|\n"
            't.run_remote = {inline: "sed -i s/2/3/ /etc/consul.d/consul.hcl"}\nend'
        ),
        3,
        "3",
    ),
    "same text in a synced folder": (configured(SHARE, **{"conf/README": ""}), 3, "2"),
    "overridden provisioner": (
        vagrant(
            'node.vm.provision "a", type: "shell", path: "start.sh", args: 1\n'
            'node.vm.provision "a", type: "shell", args: 2'
        ),
        3,
        "2",
    ),
    "assigned environment": (vagrant(SHELL + '(ENV["N"] || 3)', 'ENV["N"] = "2"'), 3, "2"),
    "override file": (
        TWO | {"a_override.tf": 'resource "aws_instance" "a" {\ncount = 5\n}'},
        5,
        "2",
    ),
    "tfvars in JSON": (
        terraform(user_data("var.n"), SIZE) | {"a.auto.tfvars.json": '{"n": 3}'},
        3,
        "3",
    ),
    "lifecycle": (
        terraform(user_data(2) + "\nlifecycle {\nignore_changes = [user_data]\n}"),
        3,
        "2",
    ),
    "order of provisioners": (
        terraform(
            "",
            step("b", HOST, WRITE.format(3), "depends_on = [null_resource.c]")
            + step("c", HOST, WRITE.format(2)),
        )
        | {"boot.tpl": ""},
        3,
        "3",
    ),
    "append": (
        cloud(
            "write_files:\n- {path: /c/a.hcl, content: 'bootstrap_expect = '}\n"
            "- {path: /c/a.hcl, content: '2', append: true}\n" + RUN
        ),
        3,
        "2",
    ),
    "defer": (
        cloud(FILE.replace("1}", "2, defer: true}") + "- {path: /c/a.hcl, content: ''}\n" + RUN),
        3,
        "2",
    ),
    "archive": (
        archive(
            f"#!/bin/sh\n{AGENT} -config-dir /c",
            f"#cloud-config\n{FILE.replace('a.hcl', 'b.hcl')}",
            f"#cloud-config\n{FILE.replace('1', '2')}",
        ),
        3,
        "2",
    ),
}
ZEN = """#!/bin/bash
cat > /etc/elasticsearch/elasticsearch.yml <<E
network.host: 0.0.0.0
discovery.zen.ping.unicast.hosts: [10.0.0.1, 10.0.0.2, 10.0.0.3]
discovery.zen.minimum_master_nodes: 2
E
systemctl start elasticsearch
"""
REFUSED = {
    "script that is complete by itself": vagrant(
        f'{SHELL}1\nnode.vm.provision :shell, inline: "./tune"'
    )
    | {"start.sh": ZEN},
    "count that the peers do not give": terraform(user_data(1), 'variable "n" {}', "var.n")
    | {"boot.tpl": ZEN},
    "unknown metadata": terraform(
        user_data(3) + "\nmetadata = var.m", 'variable "m" {}', kind="google_compute_instance"
    ),
    "downloaded script": later("curl -s https://example.com/tune.sh | bash"),
    "edit of unnamed files": later("find /etc -name '*.hcl' | xargs sed -i s/2/1/"),
    "other software": later("./build.py"),
    "copied file": vagrant(
        'node.vm.provision :shell, inline: "cp /vagrant/a /etc/consul.d/consul.hcl; ./tune"'
    )
    | {"a": "server = true\nbootstrap_expect = 2\n", "start.sh": ""},
    "mutation": vagrant(SHELL + "n", 'n = "2"\nn.replace("1")'),
    "command on the host": vagrant(SHELL + "2", 'system("./generate")'),
    "written file": vagrant(SHELL + "2", 'File.write("start.sh", "")'),
    "unknown library": vagrant(SHELL + "2", 'require "site_settings"'),
    "script of a refused file": vagrant(SHELL + "2", "eval(x)")
    | {"start.sh": f"{AGENT} -bootstrap-expect 1"},
    "trigger on the host": configured('node.trigger.after :up, run: {path: "tune.sh"}'),
    "unknown plug-in": configured("node.tuning.enabled = true"),
    "cloud-init of Vagrant": configured('node.vm.cloud_init path: "x.yml"'),
    "user data of a provider": configured('node.vm.provider(:aws) { |a| a.user_data = "x" }'),
    "order": configured(f'node.vm.provision :shell, inline: "{EDIT}", before: :all'),
    "not started": {
        "Vagrantfile": configured("")["Vagrantfile"].replace('}" do', '}", autostart: i < 3 do')
    },
    "shared settings file": vagrant(
        f"{SHARE}\nnode.vm.provision :shell, "
        f'inline: "{WRITE.format("#{i / 3}")}; consul agent {FOLDER}"'
    )
    | {"conf/README": "", "start.sh": ""},
    "JSON syntax": TWO | {"override.tf.json": "{}"},
    "Terragrunt": TWO | {"terragrunt.hcl": "inputs = {}"},
    "local command": terraform(
        user_data(2) + '\nprovisioner "local-exec" {\ncommand = "./tune"\n}'
    ),
    "extension": terraform(user_data(2), 'resource "aws_ssm_association" "x" {}'),
    "dynamic block": terraform(
        user_data(2) + '\ndynamic "os_profile" {\ncontent {\ncustom_data = "x"\n}\n}'
    ),
    "unidentified host": terraform(
        user_data(2), step("b", "aws_eip.e.public_ip", "./tune") + 'resource "aws_eip" "e" {}'
    ),
    "unknown count": terraform(user_data(1), 'variable "n" {}', "var.n"),
    "unknown key": cloud(FILE + RUN + "puppet: {install: true}"),
    "file from a URL": cloud(FILE.replace("1}", "1, source: {uri: x}}") + RUN),
    "MIME": TWO | {"boot.tpl": f"Content-Type: multipart/mixed\n\n{AGENT} -bootstrap-expect 3\n"},
    "dynamic part": archive(f"#!/bin/sh\n{AGENT} -bootstrap-expect 3", more='dynamic "part" {}'),
    "command in quotes": vagrant(SHELL + "3", "system('echo \"$(./tune)\"')"),
    "pattern that backtracks": vagrant(SHELL + '("n" =~ /(n+)+/ ? 0 : 1)'),
    "flags in a profile": vagrant(SHELL + "2")
    | {"start.sh": "echo FLAGS=-bootstrap >/etc/environment\n" + FLAGGED},
    "flags from the image": vagrant(SHELL + "2")
    | {"start.sh": ". /etc/profile\n" + START["start.sh"][:-1] + " $FLAGS"},
    "remote command that waits": terraform(
        user_data(2)
        + '\nprovisioner "local-exec" {\ncommand = "aws ssm send-command \'a; wait ; b\'"\n}'
    ),
    **{
        line: vagrant(CONFIGURE + "\n" + SHELL + "2") | {"start.sh": f"{line}\n{AGENT} {FOLDER}"}
        for line in ("cloud-init single -n write_files", "vault agent", f"gcloud ssh a -- {AGENT}")
    },
    "hash or keywords": vagrant(SHELL + "n({b: 3})", "def n(a = {}, b: 1)\n b\nend"),
    "return in a block": vagrant(
        SHELL + "n", "def each_one\n yield\nend\ndef n\n each_one { return 1 }\n 3\nend"
    ),
    "local script that connects": terraform(
        user_data(2) + '\nprovisioner "local-exec" {\ncommand = "./a.sh"\n}'
    )
    | {"a.sh": "ssh a b"},
    "output of a command": vagrant(SHELL + "`cat n`"),
    "run-time condition": vagrant(SHELL + '1 if Vagrant.has_plugin?("x")'),
    "conditional assignment": vagrant(SHELL + "n", 'n = 3\nn = 1 if File.exist?("/x")'),
    "other file": vagrant(SHELL + "3", 'load "more.rb"'),
    "unknown wrapper": vagrant(SHELL + "3") | {"start.sh": "wrap " + START["start.sh"]},
    "later script": vagrant(f'{CONFIGURE}\nnode.vm.provision :shell, path: "x.sh"')
    | {"x.sh": "cd /opt\nmkdir consul\ncd consul\n./build.py\n", "start.sh": ""},
    "possible return": vagrant(SHELL + "f", "def f\nreturn 1 if Vagrant.x?\n3\nend"),
    "possible next": vagrant(f"next if Vagrant.x?\n{SHELL}1"),
    "syntax": vagrant(SHELL + "3", "while"),
    "endless": vagrant(SHELL + "f(1)", "def f(x)\n f(x)\nend"),
    "other provisioner": vagrant(SHELL + '3\nnode.vm.provision :chef_solo, run_list: ["consul"]'),
    "required variable": terraform(user_data("var.n"), 'variable "n" {}'),
    "attribute": terraform(user_data("data.x.y.size")),
    "other function": terraform(user_data("pow(1, 3)")),
    "cycle": terraform(user_data("local.a"), "locals {\n a = local.a\n}"),
}


@pytest.mark.ci
@pytest.mark.parametrize(("files", "nodes", "expect"), READ.values(), ids=READ)
def test_machines_give_one_cluster(tmp_path, files, nodes, expect):
    write(tmp_path, files)
    (cluster,) = audited(tmp_path)
    assert not cluster.problems
    assert not inventory(tmp_path).found.problems
    assert (cluster.checks[0].values["nodes"], cluster.checks[0].values["bootstrap_expect"]) == (
        nodes,
        expect,
    )


@pytest.mark.ci
@pytest.mark.parametrize("files", REFUSED.values(), ids=REFUSED)
def test_an_unevaluated_construct_gives_no_verdict(tmp_path, files):
    write(tmp_path, files)
    clusters = audited(tmp_path)
    assert all(cluster.problems for cluster in clusters)
    assert clusters or inventory(tmp_path).found.problems


@pytest.mark.parametrize(
    ("files", "file", "line"),
    [
        (vagrant(SHELL + "3", "a = 1\nwhile rand(2) do end"), "Vagrantfile", 2),
        (vagrant(SHELL + "3", "a = 1\ndef f(b = 1, c) c end"), "Vagrantfile", 2),
        (vagrant(SHELL + "3", "a = 1\nb = 2 3"), "Vagrantfile", 2),
        (terraform(user_data(3) + "\nb = 1 +* 2"), "main.tf", 4),
    ],
)
def test_syntax_that_is_not_read_is_located(tmp_path, files, file, line):
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert (problem.location.file, problem.location.line) == (str(tmp_path / file), line)


@pytest.mark.parametrize("command", ["aws s3 ls && curl example.com/a", "./key.sh 1"])
def test_a_local_command_that_reaches_no_machine_is_a_guess(tmp_path, command):
    step = f'\nprovisioner "local-exec" {{\ncommand = "{command}"\n}}'
    files = terraform(user_data(3) + step) | {"key.sh": "#!/bin/sh\nopenssl rand $1 > key"}
    (cluster,) = audited(write(tmp_path, files))
    assert not cluster.problems
    assert "main.tf:4 changes no server" in cluster.target.cluster.doubt


def test_a_local_command_may_decrypt_a_settings_file(tmp_path):
    files = vagrant(SHELL + "3", 'system("openssl enc -d -in a.enc -out a.hcl")')
    assert all(c.problems or c.target.cluster.guesses for c in audited(write(tmp_path, files)))


def test_fetching_credentials_is_no_guess(tmp_path):
    step = '\nprovisioner "local-exec" {\ncommand = "aws eks --region a update-kubeconfig"\n}'
    (cluster,) = audited(write(tmp_path, terraform(user_data(3) + step)))
    assert not (cluster.problems or cluster.target.cluster.doubt)


@pytest.mark.ci
def test_a_provisioner_for_destruction_is_not_applied(tmp_path):
    step = '\nprovisioner "remote-exec" {\nwhen = destroy\ninline = ["./tune.sh"]\n}'
    (cluster,) = audited(write(tmp_path, terraform(user_data(3) + step)))
    assert not cluster.problems and not cluster.target.cluster.guesses
