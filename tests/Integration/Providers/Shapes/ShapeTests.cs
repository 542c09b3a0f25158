using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>Writes generated values of each shape with one serializer, and reads them with the same or the other.</summary>
[Collection(nameof(ShapeCatalog))]
public sealed class ShapeTests
{
    private const int Cases = 25;

    private static readonly Serializers Json = Serializers.Default;

    public static TheoryData<string> AllShapes => Select(_ => true);

    public static TheoryData<string> KeptByOrleans => Select(shape => shape.OrleansKeepsIt);

    public static TheoryData<string> LostByOrleans => Select(shape => !shape.OrleansKeepsIt);

    [Theory]
    [MemberData(nameof(AllShapes))]
    public void Shape_WrittenAndRead_KeepsEveryMember(string shape) => RequireKept(shape, Json.Corrected, Json.Corrected);

    [Theory]
    [MemberData(nameof(KeptByOrleans))]
    public void ShapeThatOrleansKeeps_WithEitherWriterAndReader_KeepsEveryMember(string shape)
    {
        RequireKept(shape, Json.Orleans, Json.Orleans);
        RequireKept(shape, Json.Orleans, Json.Corrected);
        RequireKept(shape, Json.Corrected, Json.Orleans);
    }

    [Theory]
    [MemberData(nameof(LostByOrleans))]
    public void OtherShape_WithOrleansSettings_FailsTheComparison(string shape)
    {
        Assert.NotNull(Record.Exception(() => RequireKept(shape, Json.Orleans, Json.Orleans)));
        ResetStatics();
    }

    [Theory]
    [MemberData(nameof(LostByOrleans))]
    public void OtherShape_WhereOrleansReadsItsOwnFile_IsReadableInBothDirections(string name)
    {
        var shape = ShapeCatalog.Find(name);
        foreach (var number in Enumerable.Range(0, Cases))
        {
            var state = shape.Create(Json.Values(number));
            if (Record.Exception(() => shape.Read(Json.Orleans, shape.Write(Json.Orleans, state))) is null)
            {
                ResetStatics();
                shape.Read(Json.Corrected, shape.Write(Json.Orleans, state));
                shape.Read(Json.Orleans, shape.Write(Json.Corrected, state));
            }

            ResetStatics();
        }
    }

    [Theory]
    [InlineData("stacks")]
    [InlineData("nested stacks")]
    [InlineData("a stack as the root")]
    [InlineData("get-only properties")]
    [InlineData("collection expressions and queries")]
    [InlineData("a base class over a derived initial value")]
    [InlineData("static initial collections")]
    public void FileOfOrleans_WithValuesThatOrleansMisreads_IsReadAsWritten(string name)
    {
        var shape = ShapeCatalog.Find(name);
        var state = shape.Create(Json.Values(1));
        if (state is Holder<List<IEnumerable<int>>> { Value: { } withQuery })
        {
            withQuery.RemoveAt(withQuery.Count - 1);
        }

        Assert.Equal(Description.Of(state), Description.Of(shape.Read(Json.Corrected, shape.Write(Json.Orleans, state))));
    }

    [Fact]
    public void Read_InitialValuesAreStatic_LeavesThemUnchanged()
    {
        var before = DescribeStatics();

        Json.Copy(new MemberShapes.WithStatic { Item = new() { Count = 2 }, Wrapped = { Value = new() { Count = 3 } } });
        Json.Copy(new CollectionShapes.WithStatic { List = ["a"], Map = new() { ["b"] = 2 } });

        Assert.Equal(before, DescribeStatics());

        static string DescribeStatics() => Description.Of(
            (MemberShapes.WithStatic.Shared, CollectionShapes.WithStatic.SharedList, CollectionShapes.WithStatic.SharedMap));
    }

    [Fact]
    public void Read_ConstructorHasCreatedAView_TheViewStaysLive()
    {
        var plain = Json.Copy(new CollectionShapes.Observed { Items = { 1 } });
        var withId = Json.Copy(new CollectionShapes.ObservedWithId(7) { Items = { 1 } });

        plain.Items.Add(2);
        withId.Items.Add(2);

        Assert.Equal([1, 2], plain.View);
        Assert.Equal([1, 2], withId.View);
    }

    [Fact]
    public void Orleans_ReadsAnObjectThatAPrivateFieldHasFirst_GetsItInThePublicMembers()
    {
        var json = Json.Corrected.Serialize(new ConstructorShapes.Private(new() { Count = 7 }));

        var read = Json.Orleans.Deserialize<ConstructorShapes.Private>(json)!;

        Assert.Equal(7, read.Second!.Count);
        Assert.Same(read.Second, read.Third);
    }

    private static TheoryData<string> Select(Func<Shape, bool> filter) =>
        [.. ShapeCatalog.All.Where(filter).Select(each => each.Name)];

    private static void RequireKept(string name, IGrainStorageSerializer writer, IGrainStorageSerializer reader)
    {
        var shape = ShapeCatalog.Find(name);
        foreach (var number in Enumerable.Range(0, Cases))
        {
            var state = shape.Create(Json.Values(number));
            var expected = Description.Of(state);
            var json = shape.Write(writer, state);

            var actual = Description.Of(shape.Read(reader, json));

            Assert.True(expected == actual, $"{writer} wrote\n{expected}\nas\n{json}\nand {reader} read\n{actual}");
        }
    }

    // Orleans' serializer reads into them.
    private static void ResetStatics()
    {
        MemberShapes.WithStatic.Shared.Name = "shared";
        MemberShapes.WithStatic.Shared.Count = 1;
        CollectionShapes.WithStatic.SharedList.Clear();
        CollectionShapes.WithStatic.SharedList.Add("shared");
        CollectionShapes.WithStatic.SharedMap.Clear();
        CollectionShapes.WithStatic.SharedMap.Add("shared", 1);
    }
}
