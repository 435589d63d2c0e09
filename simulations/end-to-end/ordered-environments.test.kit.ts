/**
 * A script for a `TutorialShell`. It declares three ordered environments in `shop.yaml`, and starts a service on four
 * nodes. The service logs each start to `NODE.log`, and staging rejects a pool above 20.
 */
export const START_ENVIRONMENTS: string = `
cat > shop.yaml <<'END'
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop/base }
spec: { entries: { pool: 10, max-pool: 100, currency: USD, banner: none } }
---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop/staging }
spec: { entries: { max-pool: 20 } }
---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop/prod }
spec: { entries: { max-pool: 200 } }
---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop/eu }
spec: { entries: { currency: EUR } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop-dev }
spec: { sets: [/shop/base], policy: eventual }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop-staging }
spec:
  sets: [/shop/base, /shop/staging]
  policy: eventual
  after: { groups: [shop-dev] }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop-prod }
spec:
  sets: [/shop/base, /shop/prod]
  overrides: [{ where: { region: eu }, set: /shop/eu }]
  policy: strong
  after: { groups: [shop-staging], soak: 5s }
END
konor apply -f shop.yaml --wait
cat > shop.sh <<'END'
if [ "$POOL" -gt "$MAX_POOL" ]; then echo "pool $POOL exceeds $MAX_POOL connections" >&2; exit 1; fi
echo "started with pool=$POOL currency=$CURRENCY banner=$BANNER"
exec sleep 3600
END
start() {
  konor token create "$2" --label "region=$3" > "$1.token"
  konor agent --token-file "$1.token" --name "$1" --data "$1" --socket "$1.sock" > "$1-agent.log" 2>&1 &
  konor wait "node/$1" --for=operating --timeout 1m
  konor run --socket "$1.sock" --group "$2" --process shop --spread 0s -- sh shop.sh > "$1.log" 2>&1 &
  until grep -qs '^started' "$1.log"; do sleep 0.2; done
}
start dev shop-dev eu
start staging shop-staging eu
start prod-eu shop-prod eu
start prod-us shop-prod us
`
