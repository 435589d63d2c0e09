apiVersion: konorkestra/v1
kind: Namespace
metadata: { path: /shop }
spec:
  owner: The shop team
  roles:
    viewer: [shop-devs] # developers change values through pull requests
    publisher: [shop-leads] # undo changes, add nodes and review change requests
    admin: [shop-ci, shop-on-call] # also change the Schema, delete ConfigSets and break glass
  schema: /shop/schema
  approvals: 0 # 1 turns change requests on
