"""Which values are masked."""

import pytest

from splitbrain.configuration.secrets import Secrets


@pytest.mark.parametrize(
    "line",
    [
        "requirepass hunter22 # rotated",
        'masterauth "hunter22',
        "sentinel auth-pass main hunter22",
        "redis-server --requirepass 'hunter22' --port 1",
        "ENV DB_PASSWORD hunter22",
        "      - REDIS_PASSWORD=hunter22",
        '{"token": "hunter22"}',
        "ssl.key.password = hunter22",
        "zone: http://admin:x@hunter22@host/eureka",
        "DB_PASSWORD_PROD=hunter22",
        "vault_token_2: hunter22",
        "url: https://hunter22@git.example.org/shop",
        "url: https://hunter22:x-oauth-basic@git.example.org/shop",
        "url: https://example.org/hook?a=1&access_token=hunter22&b=2",
        "password:\n  hunter22\n",
        "password: >-\n  hunter22\n",
        "- name: DB_PASSWORD\n  value: hunter22\n",
        '{"name": "DB_PASSWORD", "value": "hunter22"}',
        "args:\n  - --requirepass\n  - hunter22\n",
        'args: ["--requirepass", "hunter22"]',
        "redis-server --requirepass \\\n  hunter22",
    ],
)
def test_a_secret_is_masked(line):
    secrets = Secrets()
    secrets.scan(line)
    assert secrets.redact("the value is 'hunter22'.") == "the value is '***'."


@pytest.mark.parametrize(
    "text",
    [
        "existingSecret: shop",
        "existingSecretPasswordKey: shop",
        "usersExistingSecret: shop",
        "extraEnvVarsSecret: shop",
        "tlsSecret:\n  shop",
        "DB_SECRET_NAME=shop",
        "password:\n  shop: 1",
        "url: postgres://shop@db/orders",
    ],
)
def test_a_reference_to_a_secret_is_no_secret(text):
    secrets = Secrets()
    secrets.note_variables(text if "=" in text else "")
    secrets.scan(text)
    assert secrets.redact("the cluster shop: 1") == "the cluster shop: 1"


def test_prose_and_file_names_stay():
    secrets = Secrets()
    secrets.scan("the Secret resource has the password\nrequirepass redis\n")
    text = "this resource is in redis/redis.conf"
    assert secrets.redact(text) == text


def test_a_password_that_is_an_ordinary_word_is_masked_only_as_a_value():
    secrets = Secrets()
    secrets.scan("requirepass master")
    assert secrets.redact("the master has 'master'") == "the master has '***'"


def test_the_name_of_a_time_field_leaves_sentences_readable():
    secrets = Secrets()
    secrets.scan("time_key time")
    assert secrets.redact("known at run time.") == "known at run time."


def test_a_password_that_ends_in_an_at_sign_masks_no_empty_text():
    secrets = Secrets()
    secrets.scan("http://admin:hunter22@@db:9200")
    assert secrets.redact("") == "" and secrets.redact("a, b: hunter22") == "a, b: ***"
