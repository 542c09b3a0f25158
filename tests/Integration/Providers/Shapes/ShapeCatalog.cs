namespace Orleans.Doozer.Providers.Tests.Shapes;

internal static class ShapeCatalog
{
    public static readonly Shape[] All =
        [.. MemberShapes.All, .. CollectionShapes.All, .. ConstructorShapes.All, .. ValueShapes.All];

    public static Shape Find(string name) => All.Single(shape => shape.Name == name);
}
