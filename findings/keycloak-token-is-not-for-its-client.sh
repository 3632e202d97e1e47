#!/usr/bin/env bash
# With the defaults of Keycloak 26.7.3, the access token that a client obtains does not have that client in its aud claim.
# The audience is "account", Keycloak's own account console, and the client appears only in azp. The ID token from the same
# response does have the client as its audience. A service that checks aud against its client ID therefore accepts the ID
# token, which is not meant for it, and rejects the access token, which is.
#
# Workaround: add a mapper of the type oidc-audience-mapper to the client.
#
# Requires Maven, a JDK 21 or 25 in JAVA_HOME, curl and python3. Exits with 0 if Keycloak still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -9 -- "-${server-}" 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"

mvn -q -B dependency:copy -Dartifact=org.keycloak:keycloak-quarkus-dist:26.7.3:zip -DoutputDirectory=.
unzip -q keycloak-quarkus-dist-26.7.3.zip
KC_BOOTSTRAP_ADMIN_USERNAME=admin KC_BOOTSTRAP_ADMIN_PASSWORD=admin JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1 \
    setsid keycloak-26.7.3/bin/kc.sh start-dev --http-host=127.0.0.1 --http-port=4840 >server.log 2>&1 &
server=$!
url=http://127.0.0.1:4840

# Prints a field of the response to a password grant.
token() {
    curl -sf --retry 300 --retry-delay 1 --retry-all-errors -o response.json "$url/realms/$1/protocol/openid-connect/token" \
        -d grant_type=password -d scope=openid -d "client_id=$2" -d "username=$3" -d "password=$3"
    python3 -c 'import json, sys; print(json.load(open("response.json"))[sys.argv[1]])' "$4"
}
admin=$(token master admin-cli admin access_token)
create() { curl -sSf -H "Authorization: Bearer $admin" -H 'Content-Type: application/json' "$url/admin/realms$1" -d "$2"; }
create '' '{"realm": "main", "enabled": true}'
admin=$(token master admin-cli admin access_token)
create /main/clients '{"clientId": "app", "publicClient": true, "directAccessGrantsEnabled": true}'
create /main/users '{"username": "alice", "enabled": true, "firstName": "A", "lastName": "A", "email": "alice@example.com",
    "credentials": [{"type": "password", "value": "alice"}]}'

for kind in id_token access_token; do
    token main app alice $kind | python3 -c '
import base64, json, sys
claims = json.loads(base64.urlsafe_b64decode(input().split(".")[1] + "=="))
print(sys.argv[1] + ":", "aud", claims.get("aud"), "azp", claims.get("azp"))' $kind
done | tee out.txt

# Observed:
#   id_token: aud app azp app
#   access_token: aud account azp app
grep -qx 'id_token: aud app azp app' out.txt
grep -qx 'access_token: aud account azp app' out.txt
