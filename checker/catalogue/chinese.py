"""Translates the Chinese terms of a query into the catalogue's English."""

import re

_HAN = re.compile(r"[\u4e00-\u9fff]+")
#: The Chinese spellings of each English term.
_GLOSSARY = {
    "split brain": "脑裂 腦裂 裂脑 双主 多主",
    "false death": "假死 误判",
    "data loss": "丢数据 丢消息",
    "stale read": "脏读 过期读",
    "unavailable": "不可用 无主",
    "inconsistent": "不一致",
    "flapping": "频繁选举 频繁选主 频繁切换 抖动",
    "unstable": "不稳定",
    "delayed": "延时 延迟 延遲 迟到",
    "stale": "过期 過期 过时",
    "timeout": "超时",
    "message": "消息 訊息",
    "reply": "响应 回复",
    "heartbeat": "心跳",
    "leader": "主节点 领导者",
    "follower": "从节点 跟随者 追随者",
    "candidate": "候选",
    "observer": "观察者",
    "coordinator": "协调者",
    "replica": "副本",
    "election": "选举 選舉 选主 竞选",
    "vote": "投票 选票",
    "split vote": "平票 票数相同",
    "veto": "否决 反对票",
    "priority": "优先级 权重",
    "majority": "多数 过半",
    "half": "一半 半数",
    "multiple": "多个",
    "two": "两个",
    "twice": "重复 两次",
    "highest": "最大",
    "term": "任期",
    "epoch": "年代 纪元",
    "version": "版本",
    "logical clock": "逻辑时钟",
    "clock": "时钟",
    "partition": "网络分区 网络隔离 分区",
    "crash": "崩溃 宕机 挂掉 挂了",
    "restart": "重启",
    "pause": "暂停 停顿",
    "recover": "恢复",
    "failover": "故障转移",
    "step down": "降级",
    "block": "阻塞",
    "log": "日志",
    "disk": "磁盘",
    "snapshot": "快照",
    "replication": "复制",
    "sync": "同步",
    "commit": "提交",
    "rollback": "回滚",
    "transaction": "事务",
    "proposal": "提案 提议",
    "data": "数据",
    "lost": "丢失",
    "discarded": "丢弃",
    "lock": "锁",
    "lease": "租约",
    "sentinel": "哨兵",
    "bully": "霸道算法",
    "2pc": "两阶段提交 二阶段提交",
}
_ENGLISH = {term: english for english, terms in _GLOSSARY.items() for term in terms.split()}
# Chinese has no spaces, so the longest known term at each position is taken for the word.
_TERM = re.compile("|".join(sorted(_ENGLISH, key=len, reverse=True)))
_PUNCTUATION = re.compile(r"[\u3000-\u303f\uff01-\uff0f\uff1a-\uff1f]|(?<= )/(?= )")


def in_english(text: str) -> str:
    """Replace the known terms, and drop the Chinese between them. Without one, keep all of it."""
    translated, count = _TERM.subn(lambda term: f" {_ENGLISH[term[0]]} ", text)
    return _PUNCTUATION.sub(" ", _HAN.sub(" " if count else r" \g<0> ", translated))
