"""Faults that kill, remove, fill or restore the members of etcd, and the code that queries etcd.

There are two ways to run etcdctl. The module `etcd` runs it in etcd's pods, which needs a working API server. The
module `members` runs it on the nodes, which also works without a quorum. The faults here use `members` to select a
victim and to read their evidence, and `member_replacement` to remove and replace a member's data. Read
`etcd_member_kill.py` first, and then `members.py`.
"""
