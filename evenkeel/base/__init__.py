"""The lowest layer of Evenkeel, which imports no other part of the project.

Two subpackages define the data that the other layers exchange. `profile` loads the user's policy, which is an input of
a run. `result` is the model of run.json, which a run fills in and from which reports are rendered. The rest are
utilities: `inputs` reads untrusted files, `confidentiality` protects secrets, `timing` polls and waits, and
`installation` locates Evenkeel's own files.

Read `result/model.py` first, and then `profile/fields.py`.
"""
