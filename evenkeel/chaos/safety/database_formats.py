"""Recognizes the files of databases by their first bytes. Numbers are little-endian, as on amd64 and arm64."""

from __future__ import annotations

import re

HEAD_BYTES = 64

_SIGNATURES = {
    "SQLite": rb"SQLite format 3\x00|\x37\x7f\x06[\x82\x83]",  # or its write-ahead log
    # pg_control has no magic number, but a format version from 768, a catalog version such as 202209061, and a state.
    "PostgreSQL": rb".{9}[\x03-\x0a]\x00\x00.{3}[\x0b\x0c][\x00-\x06]\x00{7}",
    # InnoDB's first page and its redo log, and the indexes of MyISAM and Aria.
    "MySQL or MariaDB": rb".{4}\x00{4}.{16}\x00\x08.{8}(.{4})\1\x00{4}|.{16}(?:MySQL|MariaDB) \d.{0,20}\x00"
    rb"|\xfe\xfe(?:\x07\x01|\x09\x03)",
    "MongoDB": rb"\x41\xd8\x01\x00\x01\x00",  # WiredTiger
    "Redis or Valkey": rb"REDIS\d{4}|VALKEY\d{3}|\*2\r\n\$6\r\nSELECT\r\n",
    "bbolt or etcd": rb".{16}\xed\xda\x0c\xed",
    "LevelDB or RocksDB": rb"MANIFEST-\d+\n\Z",
    "Badger": rb"Bdgr\x00",
    "LMDB": rb".{16}(?:.{8})?\xde\xc0\xef\xbe",
    "Berkeley DB": rb".{12}(?:\x62\x31\x05|\x61\x15\x06)\x00",
    "GDBM": rb"[\xcd-\xd1]\x9a\x57\x13",
    "DuckDB": rb".{8}DUCK..\x00{6}",
    "H2": rb"H:2,",
    "HSQLDB": rb"#HSQL Database Engine",
    "Derby": rb"\x00\x00\x00\x80\x00\x00\x00\x09",  # its log
    "LiteDB": rb".{25}(?:.{7})?\*\* This is a LiteDB file \*\*",
    "Lucene": rb"\x3f\xd7\x6c\x17",  # in Elasticsearch, OpenSearch and Solr
    "ZooKeeper": rb"ZK(?:LG|SN)\x00",
}


def database_of(head: bytes) -> str:
    """Return the database whose file begins with these `HEAD_BYTES`, or an empty string."""
    return next((name for name, signature in _SIGNATURES.items() if re.match(signature, head, re.DOTALL)), "")
