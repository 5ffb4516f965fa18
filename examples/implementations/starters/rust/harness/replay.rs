//! Repeats an exported run without the checker.

use crate::host::Host;
use crate::{Node, array, fail, parse, text};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Limits the deliveries after one line, because nodes may exchange messages forever.
const MAX_DELIVERIES: usize = 200;

/// Repeats an exported run, and panics if the bug is still there. Call it from a `#[test]`.
pub fn replay<N: Node>(path: &str) {
    let file = std::fs::read_to_string(path).unwrap_or_else(|e| fail(format!("{path}: {e}")));
    let mut lines: Vec<Value> = file.lines().map(parse).collect();
    if lines.len() < 2 || lines[0]["format"] != "splitbrain-run" || lines[0]["version"] != 1 {
        fail(format!("{path} is not a splitbrain run of version 1"));
    }
    let header = lines.remove(0);
    let property = text(&header, "property");
    let stop_index = stop_index(&lines);
    let mut cluster = Cluster::<N>::new(&header, &lines);
    for (index, line) in lines.iter().enumerate() {
        let step = &line["step"];
        if stop_index == Some(index) {
            breakpoint(step);
        }
        if !cluster.is_possible(line) {
            eprintln!("skipped step {step}, which is no longer possible");
            continue;
        }
        cluster.apply(index, line);
        if cluster.holds(property) == Some(false) {
            panic!("{property} is violated after step {step}");
        }
    }

    let recorded = lines.iter().filter_map(|line| line["answers"].as_array()).flatten();
    let has_same_answers = recorded.eq(&cluster.answers);
    if property == "linearizable" {
        assert!(!has_same_answers, "{property} is violated: the clients got the recorded answers");
    } else if property == "recovers" || property.starts_with("recovers_") {
        let stage = text(&header["recovery"], "stage");
        let client_waits = has_same_answers && stage.starts_with("answer");
        if client_waits || !cluster.has_recovered() {
            panic!("{property} is violated: the cluster is still stuck");
        }
    } else if !property.starts_with("no_panic") && cluster.holds(property).is_none() {
        fail(format!("add the property {property} to holds()"));
    }
}

/// The first line of the step that SPLITBRAIN_STOP_AT names.
fn stop_index(lines: &[Value]) -> Option<usize> {
    let step = std::env::var("SPLITBRAIN_STOP_AT").ok().filter(|step| !step.is_empty())?;
    let index = lines.iter().position(|line| line["step"].as_u64() == step.parse().ok());
    index.or_else(|| fail(format!("SPLITBRAIN_STOP_AT: no node has an input in step {step}")))
}

/// Waits for a line on stdin, so that a debugger can attach. A debugger can also break here.
#[inline(never)]
fn breakpoint(step: &Value) {
    let pid = std::process::id();
    eprintln!("stopped before step {step}: attach a debugger to process {pid}, and press Enter");
    let _ = std::io::stdin().read_line(&mut String::new());
}

fn delivery(line: &Value) -> String {
    json!([line["input"]["from"], line["id"], line["input"]["message"]]).to_string()
}

struct Cluster<N: Node> {
    hosts: Vec<Host<N>>,
    /// The nodes that take part in the recovery phase.
    core: Vec<Value>,
    /// The index of the last line that delivers each message.
    last_delivery: BTreeMap<String, usize>,
    sent: BTreeSet<String>,
    answers: Vec<Value>,
}

impl<N: Node> Cluster<N> {
    fn new(header: &Value, lines: &[Value]) -> Self {
        Cluster {
            hosts: array(header, "nodes").iter().map(|name| Host::new(header, name)).collect(),
            core: header["recovery"]["core"].as_array().cloned().unwrap_or_default(),
            last_delivery: lines.iter().map(delivery).zip(0..).collect(),
            sent: BTreeSet::new(),
            answers: vec![],
        }
    }

    fn index_of(&self, name: &Value) -> usize {
        let index = self.hosts.iter().position(|host| host.cx.name(host.cx.id) == name);
        index.unwrap_or_else(|| fail(format!("unknown node {name}")))
    }

    fn is_possible(&self, line: &Value) -> bool {
        let input = &line["input"];
        match text(input, "type") {
            "message" => self.sent.contains(&delivery(line)),
            "timeout" | "request" => {
                let argument = input["target"].as_str().or(input["operation"]["key"].as_str());
                let name = text(input, "name");
                let variant = format!("{name}({})", argument.unwrap_or(""));
                let host = &self.hosts[self.index_of(&line["id"])];
                let enabled = host.node().enabled(&host.cx);
                enabled.contains(&name) || enabled.contains(&variant.as_str())
            }
            _ => true,
        }
    }

    fn apply(&mut self, line_index: usize, line: &Value) {
        let is_recovering = line["round"].as_u64() > Some(0);
        let mut queue = VecDeque::from([line.clone()]);
        for _ in 0..MAX_DELIVERIES {
            let Some(current) = queue.pop_front() else { break };
            let host_index = self.index_of(&current["id"]);
            let host = &mut self.hosts[host_index];
            host.apply(&current["input"]);
            self.answers.append(&mut host.cx.answers);
            for send in &host.cx.sends {
                let input =
                    json!({"type": "message", "from": current["id"], "message": send.message});
                let next = json!({"id": host.cx.nodes[send.receiver], "input": input});
                self.sent.insert(delivery(&next));
                // Repaired code recovers with messages that are not in the file.
                let is_new = self.last_delivery.get(&delivery(&next)) <= Some(&line_index);
                if is_new && is_recovering && self.core.contains(&next["id"]) {
                    queue.push_back(next);
                }
            }
        }
    }

    fn holds(&self, property: &str) -> Option<bool> {
        let views: Vec<_> = self.hosts.iter().map(Host::view).collect();
        let verdict = N::holds(property, &Vec::from_iter(&views));
        if verdict.is_none() && property == "election_safety" {
            let mut terms = BTreeSet::new();
            let mut leaders = views.iter().filter(|view| view["leads"] == true);
            return Some(leaders.all(|view| terms.insert(view["term"].to_string())));
        }
        verdict
    }

    fn has_recovered(&self) -> bool {
        let core: Vec<_> = self.core.iter().map(|name| &self.hosts[self.index_of(name)]).collect();
        let views: Vec<_> = core.iter().map(|host| host.view()).collect();
        core.iter().any(|host| host.node().recovered(&host.cx, &Vec::from_iter(&views)))
    }
}
